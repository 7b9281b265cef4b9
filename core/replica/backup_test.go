package replica

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

func TestBackupOfAnIdleServerHasTheCurrentTime(t *testing.T) {
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		n := m.start(t, meshMember("a"), nil, singleIn(t.TempDir()))
		time.Sleep(time.Hour)
		synctest.Wait()
		var backup bytes.Buffer
		noError(t, n.SaveSnapshot(t.Context(), &backup))
		if head, err := lock.ReadBackupHead(&backup); err != nil || !head.Taken.Equal(time.Now()) {
			t.Errorf("got %v and %v, want %v", head.Taken, err, time.Now())
		}
	})
}
