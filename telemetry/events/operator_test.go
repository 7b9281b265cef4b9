package events

import "testing"

func TestStoredActionGetsItsFields(t *testing.T) {
	stored := Operator{User: "alice", Target: "pause_ms 120000, token 5"}
	want := stored
	want.Action, want.Outcome, want.Reason = "stop", "done", "stuck, again: see chat"
	want.Pause, want.Token = 120000, "5"
	if got := stored.Complete("stop, done: stuck, again: see chat"); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
