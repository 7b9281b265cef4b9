package replica

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
)

func TestABackupIsCutIntoFullPartsHoweverItIsWritten(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var b backup
	var want strings.Builder
	for i := range 200 {
		data := strings.Repeat(string(rune('a'+i%26)), random.IntN(4)*random.IntN(lock.MaxPart))
		want.WriteString(data)
		b.Write([]byte(data))
	}
	isNotFull := func(part string) bool { return len(part) != lock.MaxPart }
	if strings.Join(b.parts, "") != want.String() || slices.ContainsFunc(b.parts[:len(b.parts)-1], isNotFull) {
		t.Error("the parts differ from what was written, or one is not full")
	}
}
