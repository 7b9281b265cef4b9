package api

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// How long a request waits for holders. Both are below the timeouts of forwarding nodes and clients.
const (
	// firstHolderWait is short, so that the admin soon sees the remaining time.
	firstHolderWait = time.Second
	// holderWait is for a repeated request.
	holderWait = 10 * time.Second
)

// readRelease is readAction for a release, which also has the parameter now.
func readRelease(w http.ResponseWriter, r *http.Request, fields ...string) (*action, error) {
	body, err := readAction(w, r, fields...)
	if err != nil {
		return nil, err
	}
	now, err := boolParameter(r.URL.Query(), "now")
	if now {
		body.now = "1"
	}
	return body, err
}

// forceRelease ends the grant with the given token.
func (a *lockRoutes) forceRelease(w http.ResponseWriter, r *http.Request) error {
	body, err := readRelease(w, r, "key", "token")
	if err != nil {
		return err
	}
	token, err := parseToken(body.Token)
	if err != nil {
		return err
	}
	if !validKey(body.Key) {
		return badRequest(messageInvalidKey)
	}
	if body.now == "" {
		return a.evictOne(w, r, body, selectedLock{key: body.Key, token: token})
	}
	return a.actions.do(w, r, "force-release", body, func(ctx context.Context) error {
		// The holder may have finished since the operator looked. Without its cooldown, the job would run again.
		if a.Locks.Key(body.Key).Cooldown > 0 {
			return a.staleToken(body.Key)
		}
		return a.release(ctx, body.Key, token)
	})
}

// evictOne succeeds once the grant is gone.
func (a *lockRoutes) evictOne(w http.ResponseWriter, r *http.Request, body *action, grant selectedLock) error {
	grants := []selectedLock{grant}
	if a.onlyWaits(r, body, grants) {
		p, err := a.evict(r.Context(), grants, holderWait)
		if err != nil {
			return lockProblem(err)
		}
		if p.held > 0 {
			return stillHeld(p.left)
		}
		return a.actions.do(w, r, "force-release", body, func(context.Context) error { return nil })
	}

	return a.actions.do(w, r, "force-release", body, func(ctx context.Context) error {
		p, err := a.evict(ctx, grants, firstHolderWait)
		switch {
		case err != nil:
			return lockProblem(err)
		case p.held > 0:
			body.isPending = true
			return stillHeld(p.left)
		case p.ended == 0:
			return a.staleToken(grant.key)
		}
		return nil
	})
}

// onlyWaits reports whether a permitted request repeats a release that is in progress. It changes nothing, so only
// the repeat that sees the end is audited.
func (a *lockRoutes) onlyWaits(r *http.Request, body *action, grants []selectedLock) bool {
	for _, g := range grants {
		if !a.Locks.Evicts(g.key, g.token) {
			return false
		}
	}
	permit := a.permits.permitOf(r, access.Admin)
	return len(grants) > 0 && permit.checkAction(body) == nil
}

// progress counts the grants of a call of evict, except those that were already gone.
type progress struct {
	ended, held int
	left        time.Duration // until the last lease of those that are held ends
}

// evict stops the renewals of grants, and waits until they are gone, the time is over or ctx ends. The evictions go on
// afterward. It fails with service.ErrNotServing, or with service.ErrUnknown if some had already begun.
func (a *lockRoutes) evict(ctx context.Context, grants []selectedLock, wait time.Duration) (progress, error) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	begun, _, err := a.evictEach(grants)
	if err != nil && len(begun) == 0 {
		return progress{}, err
	}
	for _, over := range begun {
		select {
		case <-over:
		case <-ctx.Done():
		}
	}

	held, left, err := a.evictEach(grants)
	if err != nil {
		return progress{}, service.ErrUnknown
	}
	return progress{ended: len(begun) - len(held), held: len(held), left: left}, nil
}

// evictEach returns service.Eviction.Over for each grant that still exists, and the longest time left.
func (a *lockRoutes) evictEach(grants []selectedLock) (held []<-chan struct{}, left time.Duration, err error) {
	for _, g := range grants {
		e, err := a.Locks.Evict(g.key, g.token)
		if errors.Is(err, service.ErrNotCurrent) {
			continue
		}
		if err != nil {
			return held, 0, err
		}
		held, left = append(held, e.Over), max(left, e.Left)
	}
	return held, left, nil
}

func stillHeld(left time.Duration) *answer.Problem {
	seconds := math.Ceil(left.Seconds())
	return answer.Problem{
		Status: http.StatusConflict, Code: answer.StillHeld, Left: max(1, left.Milliseconds()),
		Message: fmt.Sprintf("the lock can't be renewed, but its holder may use it for another %.0fs", seconds),
	}.WithHint("The release has begun.", "Repeat the request to wait until the lock is free.")
}

// staleToken says what has become of a key whose grant has already ended.
func (a *lockRoutes) staleToken(key string) *answer.Problem {
	message, remedy := "the key is no longer held", "Check the key again."
	k := a.Locks.Key(key)
	switch {
	case k.Cooldown > 0:
		message += ": it is cooling down"
		remedy = jobs.WithKey("To make the key available now: ticketing locks end-cooldown KEY", key)
	case k.Holders > 0:
		message = "this grant has ended, but others still hold the key"
	case k.Held:
		message = "the key has a new grant: its token is now " + decimal(k.Token)
	}
	p := answer.Problem{Status: http.StatusConflict, Code: answer.StaleToken, Message: message}
	return p.WithHint(answer.NothingReleased, remedy)
}
