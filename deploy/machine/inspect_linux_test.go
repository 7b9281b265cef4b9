package machine

import (
	"context"
	"errors"
	"testing"

	"golang.org/x/sys/unix"
)

func TestStateFollowsTheKernelAndOmitsWhatIsUnknown(t *testing.T) {
	t.Setenv("DESTDIR", t.TempDir())
	want := "synchronized"
	verdict, err := unix.Adjtimex(new(unix.Timex))
	if err != nil {
		want = ""
	} else if verdict == unix.TIME_ERROR {
		want = "unsynchronized"
	}
	s := new(Machine).State()
	if s.Clock != want || s.FreeBytes != nil {
		t.Errorf("got %+v, want the clock %q and unknown disk space", s, want)
	}
}

func TestACanceledSupportArchiveDoesNotBlockTheNext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	m := &Machine{ConfigFile: "ticketing.toml"}
	for range 2 {
		if _, err := m.SupportArchive(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
	}
}
