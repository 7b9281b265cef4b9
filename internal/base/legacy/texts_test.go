package legacy

import "testing"

// The texts are those of the releases.
func TestTextsOfReleases(t *testing.T) {
	const forwarding = "leader a is unreachable from node c: this node was removed from the cluster"
	if !LeaderSaysRemoved(forwarding, "c") || LeaderSaysRemoved(forwarding, "a") || SaysRemoved("connection refused") {
		t.Error("the wrong node counts as removed")
	}
	for hint, want := range map[string][2]string{
		"Nothing was changed.":                       {"Nothing was changed.", ""},
		"Nothing was released. Check the key again.": {"Nothing was released.", "Check the key again."},
		"Wait. Then try again.":                      {"", "Wait. Then try again."},
	} {
		if effect, remedy := SplitHint(hint); [2]string{effect, remedy} != want {
			t.Errorf("%s: got %q and %q", hint, effect, remedy)
		}
	}
	if name, outcome, reason := SplitAction("stop, done: stuck, again: see chat"); name != "stop" || outcome != "done" || reason != "stuck, again: see chat" {
		t.Errorf("got %q, %q and %q", name, outcome, reason)
	}
	if ms, token := SplitPause("pause_ms 120000, token 5"); ms != 120000 || token != "5" {
		t.Errorf("got %d and %q", ms, token)
	}
}
