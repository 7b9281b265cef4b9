//go:build e2e

package store

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A flipped bit in any file is reported with the name of the file, or as a torn tail, or it changes nothing.
func TestNoFlippedBitGoesUnnoticed(t *testing.T) {
	t.Parallel()
	s, sound := filled(t)
	want := content(s)
	check(s.Close())
	for _, pattern := range []string{"log/*0.wal", "log/*1.wal", "log/wal-meta.db", "log/mark", "snapshots/*/meta.json", "snapshots/*/meta.sum", "snapshots/*/state.bin"} {
		data, dir := must(os.ReadFile(lastFile(sound, pattern))), ""
		for at := 0; at < len(data); at += 1 + min(len(data)/1000, 4) {
			if len(bytes.Trim(data[max(0, at-8):at+1], "\x00")) == 0 {
				continue
			}
			if dir == "" {
				dir = t.TempDir()
				check(os.CopyFS(dir, os.DirFS(sound)))
			}
			path, torn, flip := lastFile(dir, pattern), false, func(b []byte) { b[at] ^= 1 << (at % 7) }
			edit(path, flip)
			s, err := Open(testOptions(dir, &torn))
			if err != nil {
				edit(path, flip)
				if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), filepath.Base(path)) || !bytes.Equal(must(os.ReadFile(path)), data) {
					t.Fatalf("%s, byte %d: got %v, want ErrDamaged for an unchanged file", pattern, at, err)
				}
				continue
			}
			if torn {
				appendEntries(s.Log, 1)
			}
			if got := content(s); got != want {
				t.Fatalf("%s, byte %d: got %s, want %s", pattern, at, got, want)
			}
			check(s.Log.SetUint64([]byte(termKey), 4), s.Close(), os.RemoveAll(dir))
			dir = ""
		}
	}
}
