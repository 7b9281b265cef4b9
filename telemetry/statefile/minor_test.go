package statefile

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"testing"
)

func TestMinorNumberIsStoredAndDoesNotStopAnEarlierReader(t *testing.T) {
	data, err := new(encoder).encode(Spec{Name: "notes", Format: 4, Minor: 1}, 7)
	if err != nil {
		t.Fatal(err)
	}
	var stored record
	err = readRecord(new(gzip.Reader), bytes.NewReader(data), &stored)
	if err != nil || string(stored["minor"]) != "1" {
		t.Errorf("got %s, %v", stored, err)
	}

	var got string
	damaged, err := decode(bytes.NewReader(data), Spec{Name: "notes", Format: 4}, func(part json.RawMessage) error {
		got = string(part)
		return nil
	})
	if got != "7" || damaged != 0 || err != nil {
		t.Errorf("got %q, %d damaged bytes, %v", got, damaged, err)
	}
}
