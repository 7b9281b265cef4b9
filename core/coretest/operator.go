package coretest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
)

// commandTimeout limits one command of the operator.
const commandTimeout = 5 * time.Second

// operator follows the procedures of docs/operate/operate-a-cluster.md while faults happen. It repeats each step
// until it succeeds. If that doesn't happen soon after the faults have ended, the run fails.
type operator struct {
	c        *Cluster
	random   *rand.Rand
	deadline time.Time
}

// procedure is something that an operator does.
type procedure struct {
	name string
	do   func(*operator) error
}

var (
	replacement = procedure{"replace a member", (*operator).replace}
	recovery    = procedure{"recover", (*operator).recover}
	restore     = procedure{"restore", (*operator).restore}
)

// repeat repeats a step until it succeeds.
func (o *operator) repeat(what string, step func() error) error {
	if err := await(time.Until(o.deadline), step); err != nil {
		return fmt.Errorf("the operator cannot %s: %w", what, err)
	}
	return nil
}

// command repeats a command on the leader until it succeeds.
func (o *operator) command(what string, do func(context.Context, *replica.Replica) error) error {
	return o.repeat(what, func() error {
		ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
		defer cancel()
		r, err := o.c.servingRun()
		if err != nil {
			return err
		}
		return do(ctx, r.replica)
	})
}

// change is like command, but also waits until the leader's configuration is committed.
func (o *operator) change(what string, do func(context.Context, *replica.Replica) error) error {
	return o.command(what, func(ctx context.Context, r *replica.Replica) error {
		if err := do(ctx, r); err != nil {
			return err
		}
		return r.SaveSnapshot(ctx, new(bytes.Buffer)) // commits an entry
	})
}

// grow adds a voter.
func (o *operator) grow() error {
	n := o.c.Add(o.c.nextName())
	if err := o.change("add "+n.Name, func(ctx context.Context, r *replica.Replica) error { return r.AddMember(ctx, n.member()) }); err != nil {
		return err
	}
	return o.change("promote "+n.Name, func(ctx context.Context, r *replica.Replica) error { return r.PromoteMember(ctx, n.Name) })
}

// remove removes a member, which runs on for a while.
func (o *operator) remove(n *Node) error {
	err := o.change("remove "+n.Name, func(ctx context.Context, r *replica.Replica) error {
		if !slices.ContainsFunc(r.Members(), func(m replica.MemberState) bool { return m.ID == n.Name }) {
			return nil
		}
		return r.RemoveMember(ctx, n.Name)
	})
	time.Sleep(upTo(o.random, 3*time.Second))
	n.destroy()
	return err
}

// replace adds a voter and removes one, in any order.
func (o *operator) replace() error {
	o.c.Network.events.count("replaced members")
	old := pick(o.random, o.c.existing())
	if o.random.IntN(2) == 0 {
		return errors.Join(o.grow(), o.remove(old))
	}
	return errors.Join(o.remove(old), o.grow())
}

// recover destroys some nodes, continues with the others, and adds voters until there are three. It sometimes
// runs the command again on a node, whether or not the recovery has already happened.
func (o *operator) recover() error {
	nodes := o.c.existing()
	o.random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	survivors := nodes[:1+o.random.IntN(len(nodes)-1)]
	if slices.ContainsFunc(survivors, (*Node).isNew) {
		return nil // a new node has nothing to recover
	}
	for _, n := range nodes[len(survivors):] {
		n.destroy()
	}
	file, err := writePeers(survivors)
	if err != nil {
		return err
	}
	defer os.Remove(file)
	o.c.Ledger.fork(false)
	o.c.Network.events.count("recoveries by an operator")
	run := func(nodes ...*Node) {
		for _, n := range nodes {
			n.stop()
		}
		for _, n := range nodes {
			err = errors.Join(err, o.repeat("recover "+n.Name, func() error {
				_, err := replica.Recover(n.options(), file, false)
				return err
			}))
		}
		for _, n := range nodes {
			n.restart()
			time.Sleep(anyScale(o.random, 4*time.Second))
		}
	}
	run(survivors...)
	for o.random.IntN(3) == 0 {
		run(survivors[o.random.IntN(len(survivors)):]...)
	}
	if await(settleTime, o.c.keepsUp) != nil { // a node may ask for the command on the others
		run(survivors...)
	}
	err = errors.Join(err, o.repeat("finish the recovery", o.c.keepsUp))
	for err == nil && len(o.c.existing()) < 3 {
		err = o.grow()
	}
	return err
}

// writePeers writes a temporary peers file and returns its name.
func writePeers(nodes []*Node) (string, error) {
	var peers []map[string]string
	for _, n := range nodes {
		peers = append(peers, map[string]string{"id": n.Name, "address": n.address()})
	}
	f, err := os.CreateTemp("", "peers-*.json")
	if err != nil {
		return "", err
	}
	return f.Name(), errors.Join(json.NewEncoder(f).Encode(peers), f.Close())
}

// saveBackup returns a backup that is a little out of date.
func (o *operator) saveBackup() ([]byte, error) {
	var backup bytes.Buffer
	err := o.command("save a backup", func(ctx context.Context, r *replica.Replica) error {
		backup.Reset()
		return r.SaveSnapshot(ctx, &backup)
	})
	time.Sleep(upTo(o.random, 3*time.Second))
	return backup.Bytes(), err
}

// restore saves a backup, destroys the cluster a little later, and restores the backup into a new one.
func (o *operator) restore() error {
	backup, err := o.saveBackup()
	if err != nil {
		return err
	}
	o.c.hidden.Store(true)
	defer o.c.hidden.Store(false)
	o.c.rebuild()
	o.c.Network.events.count("restores")
	return o.restoreOnLeader(backup)
}

func (o *operator) restoreOnLeader(backup []byte) error {
	return o.command("restore the backup", func(ctx context.Context, r *replica.Replica) error {
		if leader := o.c.Node(r.Self().ID); o.random.IntN(2) == 0 { // a restore is too short for the other faults
			interrupt := pick(o.random, []func(){leader.reboot, func() { o.c.isolateFor(leader, 2*time.Second) }})
			defer time.AfterFunc(upTo(o.random, 6*latency), interrupt).Stop()
		}
		err := r.RestoreSnapshot(ctx, bytes.NewReader(backup), false)
		if errors.Is(err, replica.ErrNotFresh) { // an earlier attempt has succeeded, and the cluster has granted locks since
			return nil
		}
		return err
	})
}
