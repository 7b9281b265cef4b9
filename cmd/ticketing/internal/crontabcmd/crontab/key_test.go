package crontab

import (
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func TestTheServerFindsTheMachineOfAKey(t *testing.T) {
	const line = "certbot-0a1b2c3d"
	for _, name := range []string{"web-1", "Web-1.example.com", "bücher", "group-1-x7k2.europe-west1-b.c.some-project-123456.internal"} {
		key := line + "@" + (&Machine{Name: name}).nameInKeys()
		got := jobs.SiteOf(&lock.Job{Key: key, OnlyWatched: true, Askers: []lock.Asker{{Host: name}}})
		if got != (jobs.Site{Machine: name, Line: line}) {
			t.Errorf("%s: got %+v", key, got)
		}
	}
}
