package supervisor

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestTailHasTheLastBytesOfAllWrites(t *testing.T) {
	const limit = 16
	random := rand.NewChaCha8([32]byte{})
	sizes := rand.New(random)
	kept := tail{limit: limit}
	var all []byte
	for range 1000 {
		write := make([]byte, sizes.IntN(2*limit))
		random.Read(write)
		all = append(all, write...)
		kept.add(write, false)
		if want := all[max(len(all)-limit, 0):]; !bytes.Equal(kept.bytes(), want) {
			t.Fatalf("after %d bytes: got %x, want %x", len(all), kept.bytes(), want)
		}
	}
}

func TestTailReservesHalfForErrors(t *testing.T) {
	// Upper case is stderr.
	for writes, want := range map[string]string{
		"a B c":                   "aBc",
		"ab CD efghijklmn":        "CDijklmn",
		"ABCDEF ghijklmn":         "CDEFklmn",
		"abcdefgh IJKLMNOP":       "IJKLMNOP",
		"AB cdef GH ijkl MN opqr": "GHMNopqr",
	} {
		kept := tail{limit: 8}
		for write := range strings.FieldsSeq(writes) {
			kept.add([]byte(write), write == strings.ToUpper(write))
		}
		if got := string(kept.bytes()); got != want {
			t.Errorf("%s: got %q, want %q", writes, got, want)
		}
	}
}

func TestTailOfMixedOutputKeepsTheLinesWithErrors(t *testing.T) {
	rows := strings.Repeat("row\n", 100)
	got := string(tailOfMixed([]byte(rows+"ERROR: x y\n"+rows), 31))
	if want := "ERROR: x y\n" + rows[:20]; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
