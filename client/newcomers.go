package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/clientlib/follow"
)

// This file takes new addresses from a replaced client file (docs/internals/CLIENT.md, "A replaced file").
//
// Invariant: an address becomes a configured node only after its check. The check has a connection of its own, which
// carries no request and doesn't count as a sighting. So another cluster neither gets a call nor blocks one.

const (
	// fileInterval is how often the broker reads its client file. It leaves time to renew a short lease at a new address.
	fileInterval = time.Second
	// checkTimeout limits the check of one address.
	checkTimeout = 3 * time.Second
	// checkInterval is the pause before an address that didn't answer is checked again, unless the broker may need it.
	checkInterval = 10 * time.Second
)

// vetting is the progress of the checks of one version of the client file.
type vetting struct {
	version *clientfile.File
	inUse   follow.InUse // without Serves; the refusals hold only for it
	refused []string
	nextAt  time.Duration
	warned  bool
}

// finding is the result of the check of one address. It has passed if why is empty.
type finding struct {
	addr    string
	why     string
	refused bool // it has answered, so another check would change nothing
}

// followClientFile is the goroutine that keeps the configured nodes in line with the client file.
func (b *Broker) followClientFile() {
	var v vetting
	for b.sleepUntil(nil, fileInterval) {
		b.cfg.file.reload()
		b.useListed()
		b.vet(&v)
	}
}

// vet checks the addresses of the newest version that are due, and warns once for each version.
func (b *Broker) vet(v *vetting) {
	version, addrs := b.cfg.file.unchecked()
	inUse, isUrgent := b.inUse()
	inUse.Serves = false
	if version != v.version {
		*v = vetting{version: version, inUse: inUse}
	}
	if inUse != v.inUse {
		v.inUse, v.refused, v.nextAt = inUse, nil, 0
	}
	addrs = slices.DeleteFunc(addrs, func(addr string) bool { return slices.Contains(v.refused, addr) })
	isDue := isUrgent || b.clock.mono() >= v.nextAt
	if len(addrs) == 0 || !isDue {
		return
	}

	findings := make([]finding, len(addrs))
	var checks sync.WaitGroup
	for i, addr := range addrs {
		checks.Go(func() { findings[i] = b.checkAddress(version, addr) })
	}
	checks.Wait()
	v.nextAt = b.clock.mono() + checkInterval

	// A new node that doesn't run yet needs no warning, if another address shows that the file is the right one.
	isIgnored := !b.cfg.file.uses(version)
	for _, f := range findings {
		if f.refused {
			v.refused = append(v.refused, f.addr)
		}
		needsWarning := f.refused || isIgnored && f.why != ""
		if needsWarning && !v.warned && b.ctx.Err() == nil {
			v.warned = true
			b.warnOfFile(f)
		}
	}
}

// inUse returns what the broker knows about its cluster, and whether a call may need another node now.
func (b *Broker) inUse() (inUse follow.InUse, isUrgent bool) {
	b.mu.Lock()
	defer b.unlock()
	followed := b.following.Followed()
	serves := slices.ContainsFunc(b.sightings(), func(o follow.Sighting) bool { return o.Identity == followed })
	return follow.InUse{Identity: followed, Serves: serves}, b.serving == nil || b.renewals.used > 0
}

// checkAddress asks addr for its identity, and starts to use it if it belongs to the cluster in use.
func (b *Broker) checkAddress(version *clientfile.File, addr string) finding {
	shown, err := b.askNewcomer(b.cfg.with(*version), addr)
	if err != nil {
		return finding{addr: addr, why: err.Error()}
	}

	shown.IsListed = slices.Contains(b.cfg.file.addresses(), addr)
	inUse, _ := b.inUse()
	objection := inUse.Objection(shown)
	if objection != "" {
		return finding{addr: addr, why: objection, refused: true}
	}
	b.cfg.file.admit(version, addr)
	b.useListed()
	return finding{addr: addr}
}

// askNewcomer connects to addr with the credentials of cfg, and sends only the hello.
func (b *Broker) askNewcomer(cfg *Config, addr string) (follow.Newcomer, error) {
	ctx, cancel := context.WithTimeout(b.ctx, checkTimeout)
	defer cancel()
	raw, err := cfg.Dial(ctx, "tcp", addr)
	if err != nil {
		return follow.Newcomer{}, err
	}
	defer raw.Close()
	deadline, _ := ctx.Deadline()
	raw.SetDeadline(deadline)
	stop := context.AfterFunc(b.ctx, func() { raw.Close() })
	defer stop()

	s := newSession(b, &slot{node: &node{addr: addr}}, raw) // never registered, so the broker doesn't know it
	if err := s.handshake(cfg); err != nil {
		return follow.Newcomer{}, err
	}
	s.dec.Feed(s.rest)
	ready, err := s.awaitReply(wire.OpEmpty, wire.OpLeader)
	if err != nil {
		return follow.Newcomer{}, err
	}
	if _, err := s.conn.Write(wire.Request{Op: wire.OpIdentify, Key: wire.Hello}.Append(nil)); err != nil {
		return follow.Newcomer{}, err
	}
	state, err := s.awaitReply(wire.OpState)
	if err != nil {
		return follow.Newcomer{}, err
	}

	s.noteIdentity(state.Ext)
	inUse, _ := b.inUse()
	mayLackLeader := !s.announced && !inUse.Identity.IsNone() // a server in memory announces none
	if mayLackLeader {
		return follow.Newcomer{}, errors.New("it announces no identity")
	}
	return follow.Newcomer{Identity: s.identity, IsSingle: ready.Op == wire.OpEmpty}, nil
}

// awaitReply reads until a reply has one of the ops. It is only for a session without a reader.
func (s *session) awaitReply(ops ...wire.Op) (wire.Reply, error) {
	for {
		r, ok := s.dec.Next()
		switch {
		case ok && r.Op == wire.OpError:
			return r, serverError(r.Text)
		case ok && slices.Contains(ops, r.Op):
			return r, nil
		case ok:
			continue
		case s.dec.Err() != nil:
			return r, fmt.Errorf("%w: malformed reply: %w", ErrProtocol, s.dec.Err())
		}
		n, err := s.conn.Read(s.buf)
		if n == 0 && err != nil {
			return r, fmt.Errorf("no answer with its identity: %w", err)
		}
		s.dec.Feed(s.buf[:n])
	}
}

// useListed makes the file's checked addresses the configured ones. A node that is no longer among them stays for as
// long as it answers, like one that another node has named.
func (b *Broker) useListed() {
	b.mu.Lock()
	defer b.unlock()
	listed := b.cfg.file.addresses()
	if b.closed || slices.Equal(listed, b.addrs) {
		return
	}

	b.addrs = listed
	for _, n := range b.nodes {
		n.configured = slices.Contains(listed, n.addr)
	}
	for _, addr := range listed {
		isKnown := slices.ContainsFunc(b.nodes, func(n *node) bool { return n.addr == addr })
		if !isKnown {
			b.addNode(addr, true)
		}
	}
	b.review(b.clock.mono())
}

func (b *Broker) warnOfFile(f finding) {
	detail := fmt.Sprintf("the client file %s was replaced, but %s is not known to belong to the cluster in use: %s; "+
		"this program stays with its cluster: install the right file, or restart the program to change clusters", b.cfg.file.path, f.addr, f.why)
	b.mu.Lock()
	defer b.unlock()
	event := Event{Kind: EventIdentity, Node: f.addr, Err: identityChange(detail)}
	b.note(note{Event: event, text: "ignoring addresses in the client file", level: slog.LevelWarn})
}
