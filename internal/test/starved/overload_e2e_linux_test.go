//go:build e2e

package starved

import (
	"fmt"
	"testing"
	"time"
)

const (
	// overloadedCores is each node's CPU limit. With more, a small machine can't offer ten times the cluster's rate.
	overloadedCores = 0.08
	overloadFactor  = 10
	overloadTime    = 10 * time.Second
	// afterOverload is how long the program then offers a quarter of the best rate.
	afterOverload  = 10 * time.Second
	bystanderLocks = 600
	// normalCall is the longest time of a call that counts as normal service.
	normalCall = time.Second
	// lookInterval is the time between two looks at the locked keys.
	lookInterval = 500 * time.Millisecond

	// The goals of docs/internals/CLIENT.md.
	leastUsefulShare = 0.5
	longestLocked    = 5 * time.Second
	leastLease       = lease / 3
	longestRecovery  = 3 * time.Second
)

// BenchmarkOverload lets the Go and the Rust library offer small nodes ten times their best rate, with short waits. It
// prints a table, and fails if a figure misses its goal.
func BenchmarkOverload(b *testing.B) {
	fmt.Print("\n| library | best rate | offered | useful | longest lock after its call | looks that failed " +
		"| bystander's least lease | normal after | elections |\n")
	fmt.Print("| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |\n")
	for name, build := range map[string]builder{"go": buildGo, "rust": buildRust} {
		b.Run(name, func(b *testing.B) {
			command, bystanderCommand := build(b, ""), buildGo(b, "")
			c := startSmallCluster(b, serverOf(b, ""))
			p := startProgram(b, c.env, command)
			bystander := lineup{"bystander": startProgram(b, c.env, bystanderCommand)}
			bystander.hold(bystanderLocks)
			c.limit(overloadedCores)
			best := bestRate(p)
			term := c.term()
			bystander.do("report", 0)

			stopLooking := c.lookAtLockedKeys()
			began := time.Now()
			p.do("rate", int(overloadFactor*best))
			time.Sleep(overloadTime)
			p.do("rate", int(best/4))
			ended := time.Now()
			time.Sleep(afterOverload)
			f := figuresOf(p.calls(), began, ended)
			time.Sleep(longestLocked + 2*lookInterval)
			seen := stopLooking()
			locked := f.longestLocked(seen.lastLocked)
			left := bystander.do("report", 0)["bystander"].leastLeft

			fmt.Printf("| %s | %.0f/s | %.0f/s | %.0f/s | %.1f s | %d of %d | %.1f s | %.1f s | %d |\n",
				name, best, f.offered, f.useful, locked.Seconds(), seen.failed, seen.looks, left.Seconds(),
				f.recovery.Seconds(), c.term()-term)
			if f.offered < 0.9*overloadFactor*best || seen.failed > seen.looks/2 {
				b.Error("the figures prove nothing: the program offered too few calls, or most looks failed")
			}
			isUseful, recovers := f.useful >= leastUsefulShare*best, f.recovery <= longestRecovery
			if !isUseful || !recovers || locked > longestLocked || left < leastLease {
				b.Error("a figure has missed its goal")
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

// bestRate returns the locks per second of the better of two bursts, whose calls have no time limit.
func bestRate(p *program) (best float64) {
	for range 2 {
		r := p.do("burst", burstSize)
		best = max(best, float64(burstSize-r.failed)/r.took.Seconds())
	}
	return best
}

// call is one of the calls that the command "rate" has made.
type call struct {
	began, returned time.Time
	succeeded       bool
}

// calls stops the calls of "rate", and returns them by their keys once all have returned.
func (p *program) calls() map[string]call {
	p.send("calls", 0)
	check(p.b, p.output.SetReadDeadline(time.Now().Add(commandTimeout)))
	var count int
	_, err := fmt.Fscanln(p.answers, &count)
	check(p.b, err)
	calls := map[string]call{}
	for range count {
		var key string
		var began, returned int64
		var succeeded bool
		_, err = fmt.Fscanln(p.answers, &key, &began, &returned, &succeeded)
		check(p.b, err)
		calls[key] = call{time.UnixMilli(began), time.UnixMilli(returned), succeeded}
	}
	p.receive()
	return calls
}

// figures describe the calls during and after an overload.
type figures struct {
	calls           map[string]call
	offered, useful float64       // per second
	recovery        time.Duration // from the overload's end until the start of the last call that failed or was slow
}

func figuresOf(calls map[string]call, began, ended time.Time) figures {
	f := figures{calls: calls}
	share := 1 / ended.Sub(began).Seconds()
	for _, c := range calls {
		if c.began.Before(ended) {
			f.offered += share
		}
		if c.succeeded && c.returned.Before(ended) {
			f.useful += share
		}
		if !c.succeeded || c.returned.Sub(c.began) > normalCall {
			f.recovery = max(f.recovery, c.began.Sub(ended))
		}
	}
	return f
}

// longestLocked returns the longest time after a call's return at which its key was seen locked.
func (f figures) longestLocked(lastLocked map[string]time.Time) (longest time.Duration) {
	for key, seen := range lastLocked {
		longest = max(longest, seen.Sub(f.calls[key].returned))
	}
	return longest
}

// sightings are the results of lookAtLockedKeys.
type sightings struct {
	lastLocked    map[string]time.Time
	looks, failed int
}

// lookAtLockedKeys keeps asking for the oldest locks of the command "rate", until stop is called.
func (c *smallCluster) lookAtLockedKeys() (stop func() sightings) {
	results, leader := make(chan sightings), c.Leader()
	go func() {
		s := sightings{lastLocked: map[string]time.Time{}}
		for {
			var list struct{ Rows []struct{ Key string } }
			asked := time.Now()
			s.looks++
			if get(c.Cluster, leader, "/keys?q=rate:&match=prefix&held=1&sort=token&limit=20", &list) != nil {
				s.failed++
			}
			for _, row := range list.Rows {
				s.lastLocked[row.Key] = asked
			}
			select {
			case results <- s:
				return
			case <-time.After(lookInterval):
			}
		}
	}()
	return func() sightings { return <-results }
}
