package runreport

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// releaseSuffix follows a destination in the files of its releases. They have their own sender, because the one for
	// watched runs may sleep for longer than a lease.
	releaseSuffix = "-release"
	// storeTime limits HandOver.
	storeTime = 5 * time.Second
	// awaitPause is the time between two looks of AwaitRelease.
	awaitPause = 50 * time.Millisecond
)

// Release is the result of a run with a lock that no server has confirmed.
type Release struct {
	Key   string
	Token uint64
	With  client.ReleaseOptions
	Ago   time.Duration // since the run ended

	InTime bool // the work ended within its lease, so that the result can count although it arrives later
}

// HandOver stores a release, and starts a sender for it.
func (m Machine) HandOver(release Release) error {
	why, inTime := within(storeTime, func(say func(string) bool) {
		err := m.handOver(release)
		if err != nil {
			say(err.Error())
			return
		}
		say("")
	})
	switch {
	case !inTime:
		return fmt.Errorf("save the result: the disk did not respond within %s", storeTime)
	case why != "":
		return fmt.Errorf("leave the result to a background process: %s", why)
	}
	return nil
}

func (m *Machine) handOver(release Release) error {
	to, err := readServers(m.Client, nil)
	if err != nil {
		return err
	}
	s, err := createStore(m.Dirs)
	if err != nil {
		return err
	}
	defer s.close()

	r := &result{name: m.Client.Name, key: release.Key, token: release.Token, ended: m.clock.now()}
	r.ended.Wall, r.ended.Uptime = r.ended.Wall.Add(-release.Ago), r.ended.Uptime-release.Ago
	r.setOutcome(release.With)
	r.fields.Cooldown, r.fields.InTime = release.With.Cooldown, release.InTime
	order := m.order(s, to).ofReleases()
	order.unsynced, err = s.put(order.destination, r, true)
	if err != nil {
		return err
	}
	return m.StartSender(order)
}

// SendReleases delivers the stored releases that have no sender in this process, until stop is called. It doesn't block.
func (m Machine) SendReleases() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		s, order := m.openExisting()
		if s == nil {
			return
		}
		defer s.close()
		helper := &sender{Order: order.ofReleases(), store: s}
		if len(s.results(helper.destination)) > 0 {
			_ = helper.run(ctx, 0) // Resume starts a sender for what is left
		}
	}()
	return func() {
		cancel()
		await(ended, resumeTime) // it may have the lock that the next sender needs
	}
}

// AwaitRelease returns when no release of key is stored, or when ctx ends, even if the disk hangs.
func (m Machine) AwaitRelease(ctx context.Context, key string) {
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		s, order := m.openExisting()
		if s == nil {
			return
		}
		defer s.close()
		hasKey := func(e entry) bool {
			r, err := s.load(e)
			return isGone(err) || err == nil && r.key == key // a sender may have just renamed it
		}
		for ctx.Err() == nil && slices.ContainsFunc(s.results(order.ofReleases().destination), hasKey) {
			sleep(ctx, awaitPause)
		}
	}()
	select {
	case <-gone:
	case <-ctx.Done():
	}
}

func (o Order) ofReleases() Order {
	o.destination += releaseSuffix
	return o
}

// pauseAfter returns the pause of a sender after this many failures in a row. A lease goes on as soon as a server is
// back, so a release must arrive within seconds.
func (s *sender) pauseAfter(failures int) time.Duration {
	if strings.HasSuffix(s.destination, releaseSuffix) && !s.trouble.Final {
		return backoff(failures, quickInterval, longestQuickPause)
	}
	return backoff(failures, firstPause, longestPause)
}

// mayNotBeRecorded returns the note for a release with errLockEnded. An earlier attempt whose answer was lost may be
// what has ended the lock.
func mayNotBeRecorded(r *result) string {
	return fmt.Sprintf(`the result of %q from %s may not be recorded, because %v; "ticketing jobs" shows whether it is`,
		r.key, r.ended.Wall.Format(time.RFC3339), errLockEnded)
}

// noCooldown returns the note for a release that was recorded after its lease.
func noCooldown(r *result) string {
	return fmt.Sprintf("the result of %q from %s is recorded, but no cooldown began, because %v",
		r.key, r.ended.Wall.Format(time.RFC3339), errLockEnded)
}

// releaseAt returns the fields of a stored release for a later moment.
func (r *result) releaseAt(now moment) wire.Fields {
	x, ago := r.fields, min(now.since(r.ended), wire.MaxLongWait).Truncate(time.Millisecond)
	x.Cooldown = max(x.Cooldown-ago, 0)
	if x.Exit&wire.ExitRemoteWork == 0 { // otherwise the work may have overlapped the next holder's
		x.Idle = max(ago, time.Millisecond)
	}
	return x
}
