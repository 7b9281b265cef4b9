//go:build e2e && unix

package librarytest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	// lookLimit is how long a step waits for what it wants to see. The long lease outlasts it.
	lookLimit = 30 * time.Second
	lookPause = 50 * time.Millisecond
	// periodLeft is how much of a period remains at least after "clock period". A period above a minute leaves
	// longPeriodLeft, so its case needs no quiet machine.
	periodLeft, longPeriodLeft = 8 * time.Second, 20 * time.Second
	// A call ends "at the end of the period" within these seconds before and after it.
	periodEarly, periodLate = 2, 4
)

const rival = "rival"

// runnerStep gets the rest of its command, and the result that the table wants.
type runnerStep func(p *play, argument, want string) string

// runnerSteps are the steps that don't go to the driver. clients/cases/README.md lists them.
var runnerSteps = map[string]runnerStep{
	"rival acquire": func(p *play, key, _ string) string { return p.rivalAcquire(object{"key": key}).result() },
	"rival wait": func(p *play, key, _ string) string {
		return p.rivalAcquire(object{"key": key, "wait": "8s"}).result()
	},
	"rival run": func(p *play, key, _ string) string {
		return p.rivalAcquire(object{"key": key, "schedule": p.schedule, "zone": "UTC"}).result()
	},
	"rival release": func(p *play, key, _ string) string { return p.rivalRelease(key, "failed") },
	"rival succeed": func(p *play, key, _ string) string { return p.rivalRelease(key, "succeeded") },
	"rival renew":   (*play).rivalRenew,
	"rival try":     (*play).rivalTry,

	"operator stop":    func(p *play, key, _ string) string { return p.actOnHolder("stop", key) },
	"operator release": func(p *play, key, _ string) string { return p.actOnHolder("force-release?now=1", key) },
	"operator evict":   func(p *play, key, _ string) string { return p.actOnHolder("force-release", key) },
	"operator drop":    (*play).dropFirstWaiter,
	"operator pause": func(p *play, key, _ string) string {
		return p.act("pause-job", object{"key": key, "for_ms": time.Hour.Milliseconds()})
	},
	"operator resume": func(p *play, key, _ string) string { return p.act("resume-job", object{"key": key}) },

	"server holders": until((*play).holdersOf),
	"server waiters": until((*play).waitersOf),
	"server loss":    until((*play).lossOf),
	"server gave-up": until((*play).gaveUp),
	"server reason":  until((*play).reasonOf),
	"server program": (*play).programOf,
	"server record":  until((*play).recordOf),

	"blocker name":    onBlocker((*play).blockerName),
	"blocker count":   onBlocker((*play).blockerCount),
	"blocker age":     onBlocker((*play).blockerAge),
	"blocker message": onBlocker((*play).blockerMessage),

	"loss reason":  (*play).lossReason,
	"token revoke": silent((*play).revokeToken),

	"queue full":     until((*play).isQueueFull),
	"queue blamed":   (*play).blamesQueue,
	"queue failures": until((*play).queueFailures),

	"network cut":   silent(func(p *play, _ string) { p.mend = p.openRoute().cut() }),
	"network mend":  silent(func(p *play, _ string) { p.mend() }),
	"network reset": silent((*play).resetNetwork),

	"burst start":  silent((*play).startBurst),
	"burst finish": func(p *play, _, _ string) string { return p.finishBurst() },
	"burst spread": (*play).spreadBurst,

	"process freeze": silent(func(p *play, _ string) { p.driver.Freeze() }),
	"process thaw":   silent(func(p *play, _ string) { p.driver.Thaw() }),
	"process logged": until((*play).logged),

	"clock sleep":  silent(func(p *play, seconds string) { time.Sleep(p.duration(seconds)) }),
	"clock within": (*play).within,
	"clock period": silent((*play).enterPeriod),
	"clock now":    func(p *play, _, _ string) string { return p.placeInPeriod() },

	"database successor": silent(func(p *play, key string) { p.db.storeToken(p.t, key, p.tokenOf(key)+1) }),
	"database block":     silent(func(p *play, key string) { p.db.block(p.t, key) }),
	"database unblock":   silent(func(p *play, _ string) { p.db.unblock(p.t) }),
	"database trips":     (*play).countTrips,
	"database rows":      func(p *play, _, _ string) string { return listed(p.db.rows(p.t, p.prefix)) },
}

// silent returns a step without a result.
func silent(action func(p *play, argument string)) runnerStep {
	return func(p *play, argument, _ string) string {
		action(p, argument)
		return ""
	}
}

// until returns a step that looks until it sees what the table wants.
func until(look func(p *play, key string) string) runnerStep {
	return func(p *play, key, want string) string {
		return watch(func() string { return look(p, key) }, func(got string) bool { return matches(got, want) })
	}
}

// watch returns the first result of look that is final, or the last one within lookLimit.
func watch(look func() string, final func(string) bool) string {
	end := time.Now().Add(lookLimit)
	for {
		got := look()
		if final(got) || time.Now().After(end) {
			return got
		}
		time.Sleep(lookPause)
	}
}

func listed(names []string) string {
	slices.Sort(names)
	return cmp.Or(strings.Join(names, ","), "none")
}

func (p *play) rivalAcquire(request object) reply {
	request["lease"] = fmt.Sprint(scenarioLongLease, "s")
	request["name"] = hostileName
	p.rivalAskedAt = time.Now()
	r := p.askAsClient("acquire", request)
	p.holders[grant{request["key"].(string), r.Token}] = rival
	return r
}

func (p *play) rivalRelease(key, outcome string) string {
	return p.askAsClient("release", object{"key": key, "token": fmt.Sprint(p.tokenOf(key)), "outcome": outcome}).result()
}

func (p *play) rivalRenew(key, _ string) string {
	request := object{"key": key, "token": fmt.Sprint(p.tokenOf(key)), "lease": fmt.Sprint(scenarioLongLease, "s")}
	return p.askAsClient("renew", request).result()
}

// rivalTry leaves a free key free.
func (p *play) rivalTry(key, _ string) string {
	r := p.rivalAcquire(object{"key": key})
	if r.status != http.StatusOK {
		return r.Code
	}
	p.askAsClient("release", object{"key": key, "token": r.Token})
	return "free"
}

// tokenOf returns the token of the key's only holder.
func (p *play) tokenOf(key string) uint64 {
	r := p.askAsClient("holders", object{"key": key})
	if len(r.Holders) != 1 {
		p.t.Fatalf("want one holder of %s: %s", key, r.body)
	}
	token, err := strconv.ParseUint(r.Holders[0].Token, 10, 64)
	check(p.t, err)
	return token
}

func (p *play) actOnHolder(action, key string) string {
	return p.act(action, object{"key": key, "token": fmt.Sprint(p.tokenOf(key))})
}

func (p *play) act(action string, request object) string {
	request["reason"] = "a case of the table"
	r := p.askAsOperator("actions/"+action, request)
	if r.Error.Code == "rejected" {
		return "refused"
	}
	if r.Error.Code == "still_held" {
		return r.Error.Code
	}
	return r.result()
}

// dropFirstWaiter takes its time between seeing the waiter and removing it, as an admin does.
func (p *play) dropFirstWaiter(key, _ string) string {
	r := p.askAsOperator("key?key="+url.QueryEscape(key), nil)
	if len(r.Queue) == 0 {
		return "no waiter"
	}
	time.Sleep(2 * time.Second)
	return p.act("drop-waiter", object{"key": key, "waiter": r.Queue[0].ID})
}

func (p *play) holdersOf(key string) string {
	r := p.askAsClient("holders", object{"key": key})
	if r.status != http.StatusOK {
		return r.result()
	}
	var names []string
	for _, holder := range r.Holders {
		names = append(names, cmp.Or(p.holders[grant{key, holder.Token}], "unknown"))
	}
	return listed(names)
}

// defaultName matches "HOST PROGRAM[PID]".
var defaultName = regexp.MustCompile(`^\S+ (\S+)\[\d+\]$`)

func (p *play) programOf(key, _ string) string {
	r := p.askAsClient("holders", object{"key": key})
	for _, holder := range r.Holders {
		if parts := defaultName.FindStringSubmatch(holder.Name); parts != nil {
			return parts[1]
		}
	}
	return r.body
}

// lossOf returns what the history says about the work of a holder that has lost the key.
func (p *play) lossOf(key string) string {
	for _, e := range p.report("timeline", key).Events {
		switch {
		case e.Late.Overlap != nil:
			return "overlap"
		case e.GaveUp && e.Late.Running:
			return "gave-up running"
		case e.GaveUp:
			return "gave-up returned"
		case e.Late.InTime:
			return "in-time"
		}
	}
	return "none"
}

// gaveUp returns whether a release that came too late has said that its holder had given the key up.
func (p *play) gaveUp(key string) string {
	for _, e := range p.report("timeline", key).Events {
		if e.Late.GaveUp {
			return "yes"
		}
	}
	return "no"
}

// reasonOf returns why the key's holder has lost it, according to the trace of that loss.
func (p *play) reasonOf(key string) string {
	var list struct{ Traces []struct{ ID, Span string } }
	check(p.t, json.Unmarshal([]byte(p.askAsOperator("traces?outcome=lost&key="+url.QueryEscape(key), nil).body), &list))
	if len(list.Traces) == 0 {
		return "untraced"
	}
	var trace struct {
		Spans []struct{ Attributes map[string]string }
	}
	lost := list.Traces[0]
	check(p.t, json.Unmarshal([]byte(p.askAsOperator("traces/"+lost.ID+"?span="+lost.Span, nil).body), &trace))
	for _, span := range trace.Spans {
		if reason := span.Attributes["ticketing.loss_reason"]; reason != "" {
			return reason
		}
	}
	return "none"
}

func (p *play) waitersOf(key string) string {
	r := p.askAsOperator("key?key="+url.QueryEscape(key), nil)
	if r.status != http.StatusOK {
		return r.result()
	}
	return fmt.Sprint(r.QueueTotal)
}

// recordOf returns the outcome of the job's latest run.
func (p *play) recordOf(key string) string {
	r := p.askAsOperator("job?key="+url.QueryEscape(key), nil)
	return cmp.Or(r.LastRun.Outcome, r.result())
}

// openRoute returns the case's own way to the server. Its ports last as long as the driver's client may use them.
func (p *play) openRoute() *route {
	if p.route == nil {
		p.route = new(route)
		t := lasting{p.t, p.root}
		addr := p.route.listen(t, testenv.FreeAddr(t), p.server.Addr)
		httpAddr := p.route.listen(t, testenv.FreeAddr(t), p.server.HTTP)
		p.routeFile = p.clientFile(p.t, addr, httpAddr, p.cluster.Token())
	}
	return p.route
}

func (p *play) resetNetwork(string) {
	p.route.resets.Add(1)
	p.mend()
}

func (p *play) logged(key string) string {
	if strings.Contains(p.driver.Log(), key) {
		return "yes"
	}
	return "no"
}

func (p *play) duration(seconds string) time.Duration {
	d, err := time.ParseDuration(seconds + "s")
	check(p.t, err)
	return d
}

func (p *play) within(seconds, _ string) string {
	took := time.Since(p.calledAt)
	if took > p.duration(seconds) {
		return fmt.Sprintf("too-late (%.1f s)", took.Seconds())
	}
	return "on-time"
}

// enterPeriod waits for the next period of this length if the current one is nearly over.
func (p *play) enterPeriod(seconds string) {
	period, left := p.duration(seconds), periodLeft
	if period > time.Minute {
		left = longPeriodLeft
	}
	p.periodEnd = time.Now().Add(left).Truncate(period).Add(period) // weeks begin on Monday
	time.Sleep(time.Until(p.periodEnd.Add(-period)))
}

func (p *play) placeInPeriod() string {
	after := time.Since(p.periodEnd).Seconds()
	if after < -periodEarly || after > periodLate {
		return fmt.Sprintf("%+.1f s from the end of the period", after)
	}
	return "period-end"
}
