package replica

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
)

// Messages of raft appear only at debug level, whatever level raft gives them. Otherwise an
// unreachable member would log three errors a second.
func TestRaftLogsAtDebugLevel(t *testing.T) {
	say := func(level slog.Level) string {
		var out strings.Builder
		var l hclog.Logger = newRaftLogger(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: level})))
		l = l.Named("raft").With("peer", "n2")
		l.Error("failed to heartbeat", "error", "refused", "rate", hclog.Fmt("%d/s", 3))
		l.Warn("slow\nlevel=ERROR")
		l.Info("entering follower state")
		l.Debug("votes needed")
		l.Log(hclog.Error, "by level")
		l.Trace("never")
		return out.String()
	}
	if got := say(slog.LevelInfo); got != "" {
		t.Errorf("logged at info level:\n%s", got)
	}
	got := say(slog.LevelDebug)
	for _, want := range []string{
		`level=DEBUG msg="raft: failed to heartbeat" peer=n2 error=refused rate=3/s` + "\n",
		`level=DEBUG msg="raft: slow\nlevel=ERROR" peer=n2` + "\n",
		`msg="raft: entering follower state"`, `msg="raft: votes needed"`, `msg="raft: by level"`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("missing in the log: %s\ngot:\n%s", want, got)
		}
	}
	if strings.Contains(got, "never") {
		t.Error("a trace message was logged")
	}
}
