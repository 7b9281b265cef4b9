package api

import (
	"net/http"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/recent"
)

const (
	// A report is reused for reviewRest times as long as it took, but at most for maxReviewAge. So open consoles can't slow a leader down.
	reviewRest   = 20
	maxReviewAge = 10 * time.Second
)

// reviewCache has the last report.
type reviewCache struct {
	sync.Mutex
	report recent.Report
	within scope.Scope
	until  time.Time
}

func (a *API) recent(w http.ResponseWriter, r *http.Request) error {
	within, err := a.listedKeys(r)
	if err != nil {
		return err
	}
	answer.JSON(w, a.recentReport(within))
	return nil
}

func (a *API) recentReport(within scope.Scope) recent.Report {
	c := &a.reviewed
	c.Lock()
	defer c.Unlock()
	now := time.Now()
	isFresh := c.within == within && now.Before(c.until)
	if !isFresh {
		c.report = diagnosis.RecentOf(a.collectPast(within, now))
		c.within = within
		c.until = now.Add(min(reviewRest*time.Since(now), maxReviewAge))
	}
	return c.report
}
