package description

import (
	"bytes"
	"compress/gzip"
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config/revision"
)

func packed(text string) []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	w.Write([]byte(text))
	w.Close()
	return b.Bytes()
}

const valid = `{"format":1,"revision":{"format":1,"cluster":"c","number":1,"id":"r"},"files":{"cluster.toml":"name = 'a'"}}`

func TestUnusableDescriptionsAreRejected(t *testing.T) {
	whole := packed(valid)
	if _, err := Parse(whole); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		data []byte
		want string
	}{
		{nil, "damaged"},
		{whole[:len(whole)-1], "damaged"},
		{packed(strings.Repeat(" ", maxUnpacked) + valid), "damaged"},
		{make([]byte, MaxBytes+1), "too large"},
		{packed(`{"format":2}`), "unsupported format 2"},
		{packed(strings.Replace(valid, `"r"`, `"../r"`, 1)), "invalid revision"},
	} {
		if _, err := Parse(test.data); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v, want %q", err, test.want)
		}
	}
}

func TestADescriptionThatNobodyCouldReadIsNotEncoded(t *testing.T) {
	d := Description{Revision: revision.First(), Files: map[string]string{"large": strings.Repeat("x", maxUnpacked)}}
	if _, err := d.Encode(); !errors.Is(err, ErrTooLarge) {
		t.Errorf("got %v", err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(valid)
	f.Fuzz(func(t *testing.T, text string) {
		d, err := Parse(packed(text))
		if err != nil {
			return
		}
		data, err := d.Encode()
		if err != nil {
			return
		}
		again, err := Parse(data)
		if err != nil || again.Revision.ID != d.Revision.ID || !maps.Equal(again.Files, d.Files) {
			t.Errorf("got %+v and %v, want %+v", again, err, d)
		}
	})
}
