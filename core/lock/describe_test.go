package lock

import (
	"strings"
	"testing"
)

func TestADescriptionSurvivesTheLogAndASnapshotAndCreatesNoRecord(t *testing.T) {
	want := Description{Label: "pg_dump", Caveat: "pipe"}
	written := AppendEntry(nil, &Entry{Commands: []Command{
		{Kind: KindDescribe, Key: "k", Description: &want}, {Kind: KindDescribe, Key: "none", Description: &want},
	}})
	if !strings.Contains(string(written), "\x26\x01k\x00\x07pg_dump\x00\x04pipe") || written[0] != FleetLevel {
		t.Errorf("the format has changed: %x", written)
	}
	var entry Entry
	err := DecodeEntry(written, &entry)
	if err != nil {
		t.Fatal(err)
	}

	m := startedAt(1, reportOf("k", someDay, Succeeded))
	before := m.Hash()
	statuses(m, entry.Commands...)
	restored := decoded(t, encoded(t, m))
	if restored.Job("k").Description != want || restored.Job("none") != nil {
		t.Errorf("got %+v", restored.Jobs())
	}
	if m.Hash() == before || m.Hash() != restored.Hash() {
		t.Error("the hash doesn't follow the description")
	}
}
