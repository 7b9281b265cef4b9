package main

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/deploy/internal/notices"
)

const testNotices = "the notices of the programs"

// imageRelease returns a release with an image in it. compile writes the program for this machine; without it, and for
// other architectures, the program is a short text.
func imageRelease(t *testing.T, compile func(path string) error) *release {
	t.Helper()
	r := &release{version: "1.2.3", date: time.Unix(1_800_000_000, 0).UTC(), out: t.TempDir(), work: t.TempDir()}
	err := os.WriteFile(r.noticesFile(), []byte(testNotices), 0o644)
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

func TestImageHasTheNotices(t *testing.T) {
	layer, err := imageRelease(t, nil).layer(architectures[0])
	if err != nil {
		t.Fatal(err)
	}
	content, err := layer.Uncompressed()
	if err != nil {
		t.Fatal(err)
	}
	defer content.Close()

	files := map[string]string{}
	archive := tar.NewReader(content)
	for {
		header, err := archive.Next()
		if err != nil {
			break
		}
		data, _ := io.ReadAll(archive) // the comparison finds a short read
		files["/"+header.Name] = string(data)
	}
	for path, want := range map[string]string{notices.Path: testNotices, "/usr/share/licenses/ca-certificates/NOTICE": noticeOfCAs} {
		if files[path] != want {
			t.Errorf("%s: got %q, want %q", path, files[path], want)
		}
	}
}
