package replica

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

// sinceMarkers runs a test with files of each release whose markers have JSON.
func sinceMarkers(t *testing.T, names []string, test func(t *testing.T, dir string)) {
	for _, rec := range released.Newest(released.V0_6) {
		t.Run(rec.Name, func(t *testing.T) { test(t, released.Files(t, rec.Name, names...)) })
	}
}

// wantFieldsOf checks that a loaded value has all fields of the JSON that a release wrote, except for the checksum.
func wantFieldsOf(t *testing.T, written []byte, loaded any) {
	t.Helper()
	encoded, err := json.Marshal(loaded)
	noError(t, err)
	var got, want map[string]any
	noError(t, json.Unmarshal(encoded, &got))
	noError(t, json.Unmarshal(written, &want))
	delete(want, "checksum")
	if !released.Includes(got, want) {
		t.Errorf("got %s, want %s", encoded, written)
	}
}

func TestMarkersOfReleasesOpenWhole(t *testing.T) {
	const ofCluster, afterRestore = "taken/has-served", "restored/has-served"
	sinceMarkers(t, []string{ofCluster, afterRestore}, func(t *testing.T, dir string) {
		open := func(name string) marker {
			data := contentOf(t, dir, name)
			written := bytes.Split(data, []byte("\n"))[1]
			m := decodeMarker(data)
			wantFieldsOf(t, written, m)
			return m
		}
		if m := open(ofCluster); len(m.Members) != 2 {
			t.Errorf("got %+v, want the two other members", m)
		}
		if m := open(afterRestore); m.Skipped < lock.TokenJump {
			t.Errorf("got %+v, want the tokens that the restore has skipped", m)
		}
	})
}

func TestSharedMarkersOfReleasesOpenWhole(t *testing.T) {
	const name = "shared/has-served"
	for _, rec := range released.Newest(released.V0_7) {
		data := contentOf(t, released.Files(t, rec.Name, name), name)
		records := decodeMarkerRecords(data)
		wantFieldsOf(t, bytes.Split(data, []byte("\n"))[2], records)
		if len(records.Servers) != 2 || records.Unowned.Skipped < lock.TokenJump {
			t.Errorf("%s: got %+v, want two servers, and the marker of 0.6.0", rec.Name, records)
		}
	}
}

func TestMarkerOfAReleaseRevealsDataFromBeforeItsRestore(t *testing.T) {
	sinceMarkers(t, []string{"lost", "restored/has-served"}, func(t *testing.T, dir string) {
		withOlderData := func(o *Options) {
			singleIn(filepath.Join(dir, "lost", "data"))(o)
			o.Marker = &memoryNotes{data: contentOf(t, dir, "restored", "has-served")}
		}
		inMesh(t, 1, withOlderData, func(t *testing.T, m *mesh) {
			if st := m.leader(t).Status(); st.Undone == nil || st.GracePeriod < 4*time.Minute {
				t.Errorf("got %+v, want a report and a grace period", st)
			}
		})
	})
}

func TestUndoneRestoreOfAReleaseStaysNoted(t *testing.T) {
	sinceMarkers(t, []string{"undone"}, func(t *testing.T, dir string) {
		data := filepath.Join(dir, "undone", "data")
		written := contentOf(t, data, noteFile)
		r, err := New(Options{Single: true, DataDir: data})
		noError(t, err)
		defer r.Close(t.Context())
		loaded := r.currentNote()
		wantFieldsOf(t, written, loaded)
		if loaded.Rank == 0 || loaded.Undone == nil {
			t.Errorf("got %+v, want a rank and the undone restore", loaded)
		}
	})
}

func TestOutdatedCopyThatAReleaseNoticedStaysNoted(t *testing.T) {
	for _, rec := range released.Newest(released.V0_8) {
		data := filepath.Join(released.Files(t, rec.Name, "reverted"), "reverted", "data")
		loaded, err := readNote(noteInDir{filepath.Join(data, noteFile)})
		noError(t, err)
		wantFieldsOf(t, contentOf(t, data, noteFile), loaded)
		if loaded.Undone == nil || !loaded.Undone.Copy {
			t.Errorf("%s: got %+v, want the report of a copy", rec.Name, loaded)
		}
	}
}

func TestRestoreByAReleaseCanStillBeCorrected(t *testing.T) {
	sinceMarkers(t, []string{"restored", "restored.backup", "backup"}, func(t *testing.T, dir string) {
		saved, err := lock.Read(bytes.NewReader(contentOf(t, dir, "restored.backup")))
		noError(t, err)
		if !saved.JustRestored() {
			t.Error("the snapshot doesn't say that it was just restored")
		}
		inMesh(t, 1, singleIn(filepath.Join(dir, "restored", "data")), func(t *testing.T, m *mesh) {
			noError(t, m.leader(t).RestoreSnapshot(t.Context(), bytes.NewReader(contentOf(t, dir, "backup")), false))
		})
	})
}
