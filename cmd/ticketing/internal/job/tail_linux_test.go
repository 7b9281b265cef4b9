package job

import (
	"bytes"
	"math/rand/v2"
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
		kept.add(write)
		if want := all[max(len(all)-limit, 0):]; !bytes.Equal(kept.data, want) {
			t.Fatalf("after %d bytes: got %x, want %x", len(all), kept.data, want)
		}
	}
}
