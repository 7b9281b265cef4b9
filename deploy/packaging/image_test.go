package main

import (
	"bytes"
	"errors"
	"os"
	"runtime"
	"testing"
	"time"
)

// imageRelease returns a release with an image in it. compile writes the program for this machine; without it, and for
// other architectures, the program is a short text.
func imageRelease(t *testing.T, compile func(path string) error) *release {
	t.Helper()
	r := &release{version: "1.2.3", date: time.Unix(1_800_000_000, 0).UTC(), out: t.TempDir(), work: t.TempDir()}
	var err error
	for _, arch := range architectures {
		if arch == runtime.GOARCH && compile != nil {
			err = errors.Join(err, compile(r.program(arch)))
		} else {
			err = errors.Join(err, os.WriteFile(r.program(arch), []byte("program for "+arch), 0o755))
		}
	}
	if err := errors.Join(err, r.image()); err != nil {
		t.Fatal(err)
	}
	return r
}

// Everybody who builds a release gets the same image.
func TestTwoBuildsOfTheImageHaveTheSameBytes(t *testing.T) {
	var archives [2][]byte
	for i := range archives {
		data, err := os.ReadFile(imageRelease(t, nil).file("-image.tar"))
		if err != nil {
			t.Fatal(err)
		}
		archives[i] = data
	}
	if !bytes.Equal(archives[0], archives[1]) {
		t.Error("the archives differ")
	}
}
