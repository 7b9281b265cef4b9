package api

import (
	"fmt"
	"math"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/internal/usage"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/manual/explain"
)

const (
	// A count of the whole table is reused for usageAge, or for usageRest times as long as it took.
	usageAge  = time.Second
	usageRest = 20
	// culprits is the number of clients and of prefixes that a health problem names.
	culprits = 3
)

// UsageSummary has the clients and key prefixes with the largest parts of a total.
type UsageSummary = usage.Summary

// UsagePart is the part of one client or prefix.
type UsagePart = usage.Part

// Usage is the answer to GET /usage.
type Usage struct {
	Locks   UsageSummary `json:"locks"` // grants and cooling keys
	Cooling int          `json:"cooling"`
	Waiters UsageSummary `json:"waiters"`
}

type usageCache struct {
	sync.Mutex
	last    Usage
	clients map[string]clientLocks // never changes once it is set
	until   time.Time
}

// scanner is a Locks that can list all its grants.
type scanner interface {
	EachKey(each func(service.Key))
	Holders(key string, skip, limit int) (list []service.Key, total int)
}

var _ scanner = (*service.Service)(nil)

// scan calls each for the active keys with a prefix, with their grants or their cooldown.
func (a *API) scan(prefix string, each func(k *service.Key, locks []service.Key)) {
	s, ok := a.Locks.(scanner)
	if !ok {
		return
	}
	one := make([]service.Key, 1)
	s.EachKey(func(k service.Key) {
		switch one[0] = k; {
		case !strings.HasPrefix(k.Key, prefix):
		case k.Holders > 0:
			holders, _ := s.Holders(k.Key, 0, math.MaxInt)
			each(&one[0], holders)
		case k.Held || k.Cooldown > 0:
			each(&one[0], one)
		default:
			each(&one[0], nil)
		}
	})
}

// clientOf returns the name under which a holder is counted: all runs of a program have the same.
func clientOf(h lock.Holder) string {
	if h.Name == "" && h.Addr != "" {
		host, _, _ := net.SplitHostPort(h.Addr)
		return host
	}
	return events.Program(h.Name)
}

func (a *API) currentUsage() Usage {
	a.counted.Lock()
	defer a.counted.Unlock()
	start := time.Now()
	if start.Before(a.counted.until) {
		return a.counted.last
	}
	var locks, waiters usage.Tally
	cooling := 0
	clients := map[string]clientLocks{}
	a.scan("", func(k *service.Key, list []service.Key) {
		for i := range list {
			name := clientOf(list[i].Holder)
			locks.Add(k.Key, name)
			if k.Cooldown == 0 {
				clients[name] = clients[name].holding(k.Key, list[i].HeldFor)
			}
		}
		if k.Cooldown > 0 {
			cooling++
		}
		if k.Waiters > 0 {
			queue, _ := a.Locks.Queue(k.Key, 0, math.MaxInt)
			for i := range queue {
				name := clientOf(queue[i].Holder)
				waiters.Add(k.Key, name)
				clients[name] = clients[name].awaiting(k.Key, queue[i].Waited)
			}
		}
	})
	a.counted.last = Usage{locks.Summary(), cooling, waiters.Summary()}
	a.counted.clients = clients
	a.counted.until = start.Add(max(usageAge, usageRest*time.Since(start)))
	return a.counted.last
}

// forgetUsage makes the next request count again.
func (a *API) forgetUsage() {
	a.counted.Lock()
	defer a.counted.Unlock()
	a.counted.until = time.Time{}
}

func (a *API) usage(w http.ResponseWriter, _ *http.Request) error {
	answer.JSON(w, a.currentUsage())
	return nil
}

// addLimits adds a problem for each limit that rejects acquires, and says who fills it.
func (a *API) addLimits(h *Health, limits []limitForm) {
	for _, g := range limits {
		if !g.Rejecting {
			continue
		}
		var u Usage
		if g.Name == service.GateKeys.String() || g.Name == service.GateWaiters.String() {
			u = a.currentUsage()
		}
		n := limitNotice(&g, &u)
		n.Name, n.Topic = noticeName(causeLimit, g.Name), explain.Admission
		u.Locks.Prefixes, u.Waiters.Prefixes = withHiddenNames(u.Locks.Prefixes), withHiddenNames(u.Waiters.Prefixes)
		n.WithoutKeys = new(limitNotice(&g, &u))
		h.addNotice(StateDegraded, n)
	}
}

const hintSlowCommits = "Commits are too slow for the load: check the disks. See the runbook: TicketingAdmissionLimitReached."

// limitNotice describes a limit that rejects acquires.
func limitNotice(g *limitForm, u *Usage) Notice {
	who, hint := "", hintSlowCommits
	switch g.Name {
	case service.GateKeys.String():
		who, hint = culpritsOf(u.Locks), releaseHint(u)
	case service.GateWaiters.String():
		who = culpritsOf(u.Waiters)
		hint = "Stop the client that waits the most, which ends its waits, or find the holder that blocks it: ticketing locks list --contended"
	}
	message := fmt.Sprintf("%s limit reached (%d of %d): new acquires fail as busy%s", g.Name, g.Use, g.Limit, who)
	return Notice{Kind: kindLimitReached, Message: message, Hint: hint}
}

func withHiddenNames(prefixes []UsagePart) []UsagePart {
	hidden := slices.Clone(prefixes)
	for i := range hidden {
		hidden[i].Name = hiddenKey
	}
	return hidden
}

// culpritsOf names the largest parts.
func culpritsOf(s UsageSummary) string {
	var b strings.Builder
	name := func(kind string, parts []UsagePart) {
		for i, p := range parts[:min(len(parts), culprits)] {
			if i == 0 || 10*p.Count >= s.Total {
				fmt.Fprintf(&b, "; %s '%s' has %d", kind, quotable(p.Name), p.Count)
			}
		}
	}
	name("client", s.Clients)
	name("prefix", s.Prefixes)
	return b.String()
}

// releaseHint returns advice that ends with a command.
func releaseHint(u *Usage) string {
	const command = "ticketing locks release-all"
	leads := func(parts []UsagePart) bool {
		return len(parts) > 0 && 2*parts[0].Count > u.Locks.Total && quotable(parts[0].Name) == parts[0].Name
	}
	flags := ""
	if leads(u.Locks.Prefixes) {
		flags = " --prefix '" + u.Locks.Prefixes[0].Name + "'"
		if 2*u.Cooling > u.Locks.Total {
			return "Most keys are cooling down. If their jobs may run again, preview the end of the cooldowns: " + command + flags + " --cooldowns"
		}
	}
	if leads(u.Locks.Clients) {
		flags += " --client '" + u.Locks.Clients[0].Name + "'"
	}
	if flags == "" {
		return `Stop the clients that leak locks, and free these with "` + command + `". To find them: ticketing locks usage`
	}
	return "If these locks have leaked, stop the client. Then wait for their leases, or preview their release: " + command + flags
}

// quotable replaces the characters that aren't safe in the single quotes of a shell.
func quotable(text string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(`'"\`, r) || !strconv.IsPrint(r) {
			return '?'
		}
		return r
	}, text)
}
