package statefile

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/diskspace"
)

var spec = Spec{Name: "words", Format: 2, Limit: 1 << 20}

// words is a Table whose stamps are positions. Each part has one word.
type words struct {
	mu   sync.Mutex
	list []string
}

func (w *words) all() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.list)
}

func (w *words) add(word string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Contains(w.list, word) {
		w.list = append(w.list, word)
	}
}

func (w *words) Stamp() int64 { return int64(len(w.all())) }

func (w *words) Changes(after int64) (rows any, next int64, more bool) {
	rest := w.all()[after:]
	if len(rest) == 0 {
		return nil, after, false
	}
	return rest[0], after + 1, len(rest) > 1
}

func (w *words) Merge(rows json.RawMessage) error {
	var word string
	err := json.Unmarshal(rows, &word)
	if err == nil {
		w.add(word)
	}
	return err
}

// saved is a table with a file. It needs a synctest bubble.
type saved struct {
	words
	file *File
	full atomic.Bool
	log  bytes.Buffer
}

// startWith starts on a directory whose file has this content, as after kill -9.
func startWith(t *testing.T, content []byte) *saved {
	t.Helper()
	s, dir := new(saved), t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, ".words"), content, 0o600); err != nil {
		t.Fatal(err)
	}
	free := func(string) (int64, bool) { return diskspace.Reserve - 1, s.full.Load() }
	s.file = open(&tableContent{Table: s}, spec, dir, slog.New(slog.NewTextHandler(&s.log, nil)), free)
	t.Cleanup(func() { s.file.Close(context.Background()) })
	synctest.Wait()
	return s
}

// content returns the file after the next write, or nil if there is none.
func (s *saved) content() []byte {
	time.Sleep(savePause)
	synctest.Wait()
	data, _ := os.ReadFile(s.file.name)
	return data
}

func fileOf(format int, list ...string) (file []byte) {
	var e encoder
	for _, word := range list {
		data, _ := e.encode(Spec{Name: spec.Name, Format: format}, word)
		file = append(file, data...)
	}
	return file
}

func TestTableSurvivesRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWith(t, fileOf(1, "a", "b"))
		s.add("c")
		s.add("d")
		if got := s.content(); !bytes.Equal(got, fileOf(2, "a", "b", "c", "d")) {
			t.Errorf("got a file with %v", startWith(t, got).all())
		}
		if info, err := os.Stat(s.file.name); err != nil || info.Mode().Perm()&0o077 != 0 && filepath.Separator == '/' {
			t.Errorf("others can read the file: %v, %v", info, err)
		}
	})
}

// slowRewrites is a content of which each part of a rewrite takes a second. It keeps only its newest words.
type slowRewrites struct {
	tableContent
	keeps int64
}

func (c *slowRewrites) Snapshot() (iter.Seq[any], func()) {
	last := c.Stamp()
	parts := func(yield func(any) bool) {
		for after := max(last-c.keeps, 0); after < last; after++ {
			time.Sleep(time.Second)
			word, _, _ := c.Changes(after)
			if !yield(word) {
				return
			}
		}
	}
	return parts, func() { c.saved = last }
}

func TestAStopAfterABurstSavesTheLastChanges(t *testing.T) {
	for name, c := range map[string]struct {
		beforeStop   time.Duration
		words, keeps int
	}{
		"a rewrite is due":          {0, 100, 100},
		"a rewrite is running":      {10 * time.Second, 100, 100},
		"the changes fill the file": {0, 400, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				table, dir := new(words), t.TempDir()
				var log bytes.Buffer
				content := &slowRewrites{tableContent{Table: table}, int64(c.keeps)}
				file := Open(content, spec, dir, slog.New(slog.NewTextHandler(&log, nil)))
				synctest.Wait()
				random := rand.NewChaCha8([32]byte{})
				for range c.words {
					noise := make([]byte, 4<<10)
					random.Read(noise)
					table.add(fmt.Sprintf("%x", noise))
				}
				time.Sleep(c.beforeStop)

				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
				defer cancel()
				file.Close(ctx)
				<-file.done
				data, _ := os.ReadFile(file.name)
				got, want := startWith(t, data).all(), table.all()[c.words-c.keeps:]
				if !slices.Equal(got, want) || log.Len() > 0 {
					t.Errorf("got %d words, want the last %d: %s", len(got), len(want), &log)
				}
				if _, err := os.Stat(file.name + ".new"); err == nil {
					t.Error("an unfinished rewrite is left")
				}
			})
		})
	}
}

func TestDamageLosesOnlyItsRecord(t *testing.T) {
	data := fileOf(2, "a", "b", "c")
	for i := range data {
		changed, into := bytes.Clone(data), new(words)
		changed[i] ^= 0x55
		if _, err := decode(bytes.NewReader(changed), spec, into.Merge); err != nil || len(into.list) < 2 {
			t.Fatalf("byte %d: %v are left, %v", i, into.list, err)
		}
	}
}

// badDisk fails to read the second half of a file.
type badDisk struct{ *bytes.Reader }

func (d badDisk) ReadAt(p []byte, offset int64) (int, error) {
	if offset+int64(len(p)) > d.Size()/2 {
		return 0, os.ErrInvalid
	}
	return d.Reader.ReadAt(p, offset)
}

func TestAFileIsReadInPiecesAndADiskErrorIsReported(t *testing.T) {
	into := new(words)
	_, err := decode(badDisk{bytes.NewReader(bytes.Repeat(fileOf(2, "a"), 1000))}, spec, into.Merge)
	if len(into.list) != 1 || !errors.Is(err, os.ErrInvalid) {
		t.Errorf("got %v, %v", into.list, err)
	}
}

func TestFullDiskGetsTheSpaceBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWith(t, fileOf(2, "before"))
		s.full.Store(true)
		s.add("meanwhile")
		time.Sleep(3 * failurePause)
		if s.content() != nil || strings.Count(s.log.String(), "\n") != 1 {
			t.Errorf("want no file and one warning: %s", &s.log)
		}
		s.full.Store(false)
		time.Sleep(failurePause)
		if got := startWith(t, s.content()).all(); len(got) != 2 {
			t.Errorf("got %v", got)
		}
	})
}

func FuzzFile(f *testing.F) {
	f.Add(fileOf(2, "a", "b"))
	f.Fuzz(func(t *testing.T, file []byte) {
		if damaged, _ := decode(bytes.NewReader(file), spec, new(words).Merge); damaged > len(file) {
			t.Errorf("%d of %d bytes are damaged", damaged, len(file))
		}
	})
}
