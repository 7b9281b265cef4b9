package notify

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// withElection gives a job the options with which the libraries campaign.
func withElection(t *testing.T, test func(c *cronJob)) {
	withCronJob(t, "", 0, func(c *cronJob) {
		c.alerts.WarnAfter = 365 * 24 * time.Hour
		test(c)
	})
}

// loseLeader lets the lease of the current run expire.
func (c *cronJob) loseLeader() {
	c.quietFor(time.Hour)
	c.table.Apply(&lock.Entry{Epoch: 1, Elapsed: time.Hour}, &lock.Outcome{})
	c.jobs["a"] = c.table.Job("a")
}

func TestHandOversAndShutdownsOfAnElectionNeverAlert(t *testing.T) {
	withElection(t, func(c *cronJob) {
		for range 2 * lock.MaxRuns {
			token := c.start()
			c.quietFor(2 * time.Second)
			c.end(token, lock.Succeeded)
		}
		c.quietFor(aWhile)

		c.start() // this leader lasts far longer than all before it
		c.quietFor(time.Hour)
	})
}

func TestAnElectionAlertsIfNobodyFollowsALostLeader(t *testing.T) {
	withElection(t, func(c *cronJob) {
		c.end(c.start(), lock.Succeeded)
		c.start()
		c.loseLeader()
		c.quietFor(25 * time.Second)
		c.pass(5 * time.Second)
		c.wantBoth("lost")

		c.startOn("db-2")
		c.pass(5 * time.Minute)
		c.wantResolved("has recovered")
	})
}

func TestAnElectionWithASuccessorOpensNoIncident(t *testing.T) {
	withElection(t, func(c *cronJob) {
		c.start()
		c.loseLeader()
		c.quietFor(20 * time.Second)
		c.startOn("db-2")
		c.pass(aWhile)
		c.wantPosts(each("another run has taken over"), nil)
	})
}
