package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/usage"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const (
	// releaseBatch is the number of releases in flight. It leaves room for other operators.
	releaseBatch = service.MaxForcedReleases / 2
	// releaseTime is how long a request starts further batches. The rest of actTime is for the last one.
	releaseTime = actTime - 6*time.Second
)

// selection selects the locks that match both a prefix and a client. One may be empty.
type selection struct {
	prefix, client string
	cooldowns      bool    // also cooling keys, which match no client
	permit         *permit // nil selects the keys of all namespaces
}

func parseSelection(prefix, client, cooldowns string) (selection, error) {
	s := selection{prefix: prefix, client: client, cooldowns: cooldowns == "1"}
	switch {
	case prefix == "" && client == "":
		return s, badRequest("prefix or client must be set")
	case prefix != "" && !validKey(prefix):
		return s, badRequest("prefix must be the start of a key: " + messageInvalidKey)
	case !s.cooldowns && cooldowns != "" && cooldowns != "0":
		return s, badRequest("cooldowns must be 0 or 1")
	}
	return s, nil
}

// eachSelected calls each for every selected grant and cooldown. It returns how many more the permit has excluded.
func (a *lockRoutes) eachSelected(s selection, each func(*service.Key)) (excluded int) {
	withToken := map[lock.Holder]bool{} // grants don't contain the name of the client token
	for _, c := range a.Connections.OpenConnections() {
		withToken[lock.Holder{Name: c.Name, Addr: c.Address}] = c.Client == s.client
	}
	hadToken := map[lock.Holder]bool{} // a holder may disconnect while its release waits
	for _, c := range a.Connections.ClosedConnections() {
		hadToken[lock.Holder{Name: c.Name, Addr: c.Address}] = c.Client == s.client
	}
	a.reader.scan(s.prefix, func(_ *service.Key, locks []service.Key) {
		for i := range locks {
			k := &locks[i]
			ofClient := s.client == "" || isClient(k.Holder, s.client) || withToken[k.Holder]
			ofClient = ofClient || hadToken[k.Holder] && a.Locks.Evicts(k.Key, k.Token)
			matches := ofClient && (k.Held || s.cooldowns)
			switch {
			case !matches:
			case s.permit != nil && !s.permit.allows(k.Key):
				excluded++
			default:
				each(k)
			}
		}
	})
	return excluded
}

// wasSelected reports whether a past release, of one lock or of many, certainly included a grant. Its parameters don't
// tell which holders had a client token, or which keys a team was denied.
func wasSelected(key string, g *service.Key, target map[string]string) bool {
	highest, _ := strconv.ParseUint(target["up_to_token"], 10, 64) // 0 for one lock
	hasKey := strings.HasPrefix(key, target["prefix"]) && target["excluded"] == ""
	hasClient := target["client"] == "" || isClient(g.Holder, target["client"])
	isOneOfMany := hasKey && hasClient && g.Token <= highest && !g.Reserved
	return g.Held && (isOneOfMany || target["token"] == decimal(g.Token))
}

func (a *lockRoutes) releasePreview(w http.ResponseWriter, r *http.Request) error {
	v := r.URL.Query()
	s, err := parseSelection(v.Get("prefix"), v.Get("client"), v.Get("cooldowns"))
	if err != nil {
		return err
	}
	if isManager(access.Of(r.Context())) { // other users see what an admin would release
		s.permit = new(a.permits.permitOf(r, access.Admin))
	}
	var (
		p       apitypes.ReleasePreview
		tally   usage.Tally
		highest uint64
	)
	p.Excluded = a.eachSelected(s, func(k *service.Key) {
		tally.Add(k.Key, usage.ClientOf(k.Holder))
		highest = max(highest, k.Token)
		switch {
		case !k.Held:
			p.Cooling++
		case k.Reserved:
			p.Reserved++
		case k.Renewals > 0:
			p.Renewed++
		}
	})
	p.UsageSummary, p.UpToToken = tally.Summary(), decimal(highest)
	answer.JSON(w, p)
	return nil
}

// selectedLock is a grant or a cooldown.
type selectedLock struct {
	key   string
	token uint64
}

// releaseAll releases the locks of a preview.
func (a *lockRoutes) releaseAll(w http.ResponseWriter, r *http.Request) error {
	body, err := readRelease(w, r, "prefix", "client", "cooldowns", "up_to_token")
	if err != nil {
		return err
	}
	s, err := parseSelection(body.Prefix, body.Client, body.Cooldowns)
	if err != nil {
		return err
	}
	highest, err := parseToken(body.UpToToken)
	if err != nil {
		return badRequest("up_to_token must be the one from GET /release-preview")
	}
	s.permit, body.manyKeys = new(a.permits.permitOf(r, access.Admin)), true
	defer a.forgetUsage()
	var (
		result          apitypes.ReleasedAll
		toEvict, atOnce []selectedLock
		byClientToken   bool
	)
	result.Excluded = a.eachSelected(s, func(k *service.Key) {
		if k.Token > highest {
			return
		}
		if k.Reserved && body.now == "" {
			result.Reserved++
			return
		}
		if s.client != "" && !isClient(k.Holder, s.client) {
			byClientToken = true
		}
		if k.Held && body.now == "" {
			toEvict = append(toEvict, selectedLock{k.Key, k.Token})
		} else {
			atOnce = append(atOnce, selectedLock{k.Key, k.Token})
		}
	})

	onlyWaits := len(atOnce) == 0 && a.onlyWaits(r, body, toEvict)
	if onlyWaits {
		err = a.evictAll(r.Context(), toEvict, holderWait, &result)
		if err != nil {
			return err
		}
		toEvict = nil
	}
	if !onlyWaits || result.Remaining == 0 {
		err = a.actions.perform(r, "release-all", body, func(ctx context.Context) error {
			err := a.releaseSelected(ctx, toEvict, atOnce, s.cooldowns, &result)
			body.released, body.isPending = strconv.Itoa(result.Released), err == nil && result.Left > 0
			if result.Excluded > 0 {
				body.excluded = strconv.Itoa(result.Excluded)
			}
			return err
		})
	}
	if err == nil {
		result.ByClientToken = byClientToken && result.Remaining > 0
		answer.JSON(w, result)
	}
	return err
}

// evictAll adds the progress of some evictions to result.
func (a *lockRoutes) evictAll(
	ctx context.Context, grants []selectedLock, wait time.Duration, result *apitypes.ReleasedAll,
) error {
	p, err := a.evict(ctx, grants, wait)
	if err != nil {
		return lockProblem(err)
	}
	result.Released += p.ended
	result.Remaining += p.held
	if p.held > 0 {
		result.Left = max(1, p.left.Milliseconds())
	}
	return nil
}

// releaseSelected evicts some locks, releases others at once, and adds the progress to result.
func (a *lockRoutes) releaseSelected(
	ctx context.Context, toEvict, atOnce []selectedLock, cooldowns bool, result *apitypes.ReleasedAll,
) error {
	start := time.Now()
	if err := checkServing(a.Node); err != nil {
		return err
	}
	if err := a.evictAll(ctx, toEvict, firstHolderWait, result); err != nil {
		return err
	}
	result.Remaining += len(atOnce)
	for batch := range slices.Chunk(atOnce, releaseBatch) {
		released, err := a.releaseTogether(ctx, batch, cooldowns)
		result.Released += released
		if err != nil {
			total := len(toEvict) + len(atOnce)
			p := unknown(fmt.Sprintf("stopped after releasing at least %d of %d locks: %v", result.Released, total, err))
			p.Hint = "Repeat the request to release the rest. It releases no newer locks."
			return p
		}
		result.Remaining -= len(batch)
		if time.Since(start) > releaseTime {
			break
		}
	}
	return nil
}

// releaseTogether requests all releases before it waits, so that they share commits.
func (a *lockRoutes) releaseTogether(
	ctx context.Context, locks []selectedLock, cooldowns bool,
) (released int, err error) {
	type outcome struct {
		released bool
		err      error
	}
	results := make(chan outcome, len(locks))
	for _, l := range locks {
		// The holder may have finished meanwhile. Without its cooldown, the job would run again.
		cooling := a.Locks.Key(l.key).Cooldown > 0
		if cooling && !cooldowns {
			results <- outcome{}
			continue
		}
		a.Locks.ForceRelease(l.key, l.token, func(released bool, err error) {
			if released && cooling {
				a.Events.Add(events.Event{Kind: events.CooldownEnded, Key: l.key, Token: l.token})
			}
			results <- outcome{released, err}
		})
	}
	for range locks {
		select {
		case o := <-results:
			if err = cmp.Or(err, o.err); o.released {
				released++
			}
		case <-ctx.Done():
			return released, errors.New("no confirmation in time")
		}
	}
	return released, err
}
