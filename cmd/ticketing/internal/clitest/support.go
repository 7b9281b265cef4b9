package clitest

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"testing"
)

// Unpacked returns the files of a support archive by name.
func Unpacked(t *testing.T, archive io.Reader) map[string]string {
	t.Helper()
	zipped, err := gzip.NewReader(archive)
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for files := tar.NewReader(zipped); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			return all
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(files)
		if err != nil {
			t.Fatal(err)
		}
		all[path.Base(h.Name)] = string(text)
	}
}

// FakeJournal replaces journalctl with a program that prints a text.
func FakeJournal(t *testing.T, text string) {
	t.Helper()
	file := WriteFile(t, "journalctl", "#!/bin/sh\ncat <<'END OF LOG'\n"+text+"\nEND OF LOG\n")
	if err := os.Chmod(file, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Dir(file)+string(os.PathListSeparator)+os.Getenv("PATH"))
}
