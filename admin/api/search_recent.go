package api

import (
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

// maxRecentKeysAge limits how long the recently released keys are reused. Below that, reviewRest applies.
const maxRecentKeysAge = 3 * time.Second

// recentKeysCache has the last list of recently released keys, because every open Overview polls the same one.
type recentKeysCache struct {
	mu     sync.Mutex
	query  string
	within scope.Scope
	found  apitypes.Search
	until  time.Time
}

func (c *recentKeysCache) get(query string, within scope.Scope, compute func() apitypes.Search) apitypes.Search {
	c.mu.Lock()
	defer c.mu.Unlock()
	began := time.Now()
	isFresh := c.query == query && c.within == within && began.Before(c.until)
	if !isFresh {
		c.query, c.within = query, within
		c.found = compute()
		c.until = time.Now().Add(min(reviewRest*time.Since(began), maxRecentKeysAge))
	}
	return c.found
}
