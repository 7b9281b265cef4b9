package compat

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

// savedHistory has the events and holders of a history, without today's types.
type savedHistory struct {
	Events []map[string]any
	Keys   []struct {
		Key     string
		Holders []map[string]any
	}
}

// facts returns the events, and the holders whose grant has ended: these never change.
func (h savedHistory) facts() []map[string]any {
	list := slices.Clone(h.Events)
	for _, key := range h.Keys {
		for _, holder := range key.Holders {
			if holder["end"] != nil {
				holder["key"] = key.Key
				list = append(list, holder)
			}
		}
	}
	return list
}

// savedFacts reads a history file of format 1.
func savedFacts(t *testing.T, file string) (list []map[string]any) {
	records := json.NewDecoder(must(gzip.NewReader(strings.NewReader(read(t, file)))))
	for records.More() {
		var record struct {
			Format  int
			History savedHistory
		}
		check(t, records.Decode(&record))
		if record.Format != 1 {
			t.Fatalf("got format %d, want 1", record.Format)
		}
		list = append(list, record.History.facts()...)
	}
	return list
}

// includes reports whether an object has all fields of another. Later versions may add some.
func includes(object, part map[string]any) bool {
	for name, want := range part {
		inner, nested := want.(map[string]any)
		got, _ := object[name].(map[string]any)
		same := reflect.DeepEqual(object[name], want) || nested && includes(got, inner)
		if !same {
			return false
		}
	}
	return true
}

func TestHistoriesOpenWhole(t *testing.T) {
	for _, rec := range released.Recordings[2:] { // earlier releases saved no history
		t.Run(rec.Name, func(t *testing.T) {
			dir := filepath.Join(released.Files(t, rec.Name, "single/.history"), "single")
			file := filepath.Join(dir, ".history")
			want := savedFacts(t, file)
			if len(want) < 3 {
				t.Fatalf("the recording has only %v", want)
			}
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(must(os.Stat(file)).ModTime().Add(time.Minute)))
				var log bytes.Buffer
				store := history.New(64 << 20)
				history.Open(store, dir, slog.New(slog.NewTextHandler(&log, nil))).Close(t.Context())
				var loaded savedHistory
				check(t, json.Unmarshal(must(json.Marshal(store.Part(history.Cursor{}))), &loaded))
				got := loaded.facts()
				for _, fact := range want {
					if !slices.ContainsFunc(got, func(object map[string]any) bool { return includes(object, fact) }) {
						t.Errorf("missing: %v\n%s", fact, &log)
					}
				}
			})
		})
	}
}
