package nodeconfig

import (
	"slices"
	"testing"
)

func TestOnlyTheLayoutOfAPEMFileMayDifferWithoutAChange(t *testing.T) {
	old := &Loaded{contents: map[string][]byte{
		"a.pem": []byte("  A\r\n\r\nB"), "b.pem": []byte("A\n"), "tokens": []byte("A"),
	}}
	next := &Loaded{contents: map[string][]byte{
		"a.pem": []byte("A\nB\n"), "b.pem": []byte("B\n"), "tokens": []byte("A\n"),
	}}
	if got := changedFiles(old, next); !slices.Equal(got, []string{"b.pem", "tokens"}) {
		t.Errorf("got %q", got)
	}
}
