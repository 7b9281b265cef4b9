package jobs

import "testing"

func TestACommandOfTheAdviceCanBeCopied(t *testing.T) {
	for key, want := range map[string]string{
		"data/backup": "ticketing locks stop data/backup --pause 2h",
		"it's$HOME":   `ticketing locks stop 'it'\''s$HOME' --pause 2h`,
		"-x":          "ticketing locks stop --pause 2h -- -x",
	} {
		j := Job{Key: key}
		j.Advise(Step{"Stop it:", "ticketing locks stop KEY --pause 2h"})
		if j.Steps[0].Command != want || j.Advice != "Stop it: "+want {
			t.Errorf("got %q and %q, want %q", j.Steps[0].Command, j.Advice, want)
		}
	}
}
