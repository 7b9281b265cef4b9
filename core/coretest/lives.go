package coretest

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// This file checks the invariants of life.go, screen.go and superseded.go in core/replica. Each check compares only what
// one process has stored, asked and done. So it also holds while two lives run beside each other.

// note is what node.json says about lives.
type note struct {
	HadState  bool               `json:"began"`
	Lineage   lock.Lineage       `json:"lineage"`
	Successor *replica.Successor `json:"successor"`
	Plan      *struct{}          `json:"recovery_plan"`
	Recovered struct {
		Omitted []replica.Member `json:"omitted"`
	} `json:"recovered"`
}

// watchedNotes is the note store of one process. It checks each change. The replica reads it first, and writes one
// note at a time.
type watchedNotes struct {
	*NoteStore
	node    *Node
	first   *note
	current atomic.Pointer[note]
	lives   []lock.Identity // of all notes so far
}

func (n *Node) decodeNote(data []byte) *note {
	decoded := new(note)
	if data == nil {
		return decoded
	}
	if err := safedecode.Records.JSON(data, decoded); err != nil {
		n.violation("invalid note: %v", err)
	}
	return decoded
}

// recordedLife returns the identity on the node's disk.
func (n *Node) recordedLife() lock.Identity {
	data, _ := n.Disk.OpenNote().Read() // never fails
	return n.decodeNote(data).Lineage.Identity
}

func (w *watchedNotes) keep(n *note) {
	w.lives = append(w.lives, n.Lineage.Identity)
	w.current.Store(n)
}

func (w *watchedNotes) Read() ([]byte, error) {
	data, err := w.NoteStore.Read()
	w.first = w.node.decodeNote(data)
	w.keep(w.first)
	return data, err
}

func (w *watchedNotes) Write(data []byte) error {
	old, next := w.current.Load(), w.node.decodeNote(data)
	endsRecovery := old.Plan != nil && next.Plan == nil
	if endsRecovery {
		w.node.cluster.lives.Store(next.Lineage.Identity, true)
	}
	w.checkLineage(old, next)
	switch {
	case old.Successor != nil && next.Successor == nil && !endsRecovery:
		w.node.violation("forgets its successor without a recovery")
	case old.Successor == nil && next.Successor != nil && !slices.ContainsFunc(w.lives, next.Successor.Identity.Supersedes):
		w.node.violation("stops for %v, which is not a later life of %v", next.Successor.Identity, next.Lineage.Identity)
	}

	if err := w.NoteStore.Write(data); err != nil {
		return err
	}
	w.keep(next)
	return nil
}

// checkLineage checks that the generation only rises, and that no node makes a life up.
func (w *watchedNotes) checkLineage(old, next *note) {
	from, to := old.Lineage.Identity, next.Lineage.Identity
	becomesBlank := to == lock.Identity{} && !old.HadState
	_, hasBegun := w.node.cluster.lives.Load(to)
	switch {
	case to == from || becomesBlank:
	case to.Generation <= from.Generation:
		w.node.violation("records the life %v after %v", to, from)
	case !hasBegun:
		w.node.violation("records the life %v, which neither a committed entry nor a recovery has begun", to)
	}
}

// noteLives records the lives that a committed entry begins.
func (c *Cluster) noteLives(e *lock.Entry, out *lock.Outcome) {
	for i := range e.Commands {
		if e.Commands[i].Kind == lock.KindLife && out.Results[i].Status == lock.Done {
			c.lives.Store(e.Commands[i].Lineage.Identity, true)
		}
	}
}

// checkLife checks that a grant belongs to the life of its leader, and that the process which applies it has recorded that.
func (r *run) checkLife(index uint64, p *proposal) {
	if noted := p.opening.note.Lineage.Identity; noted.Generation > p.identity.Generation {
		p.by.node.violation("grants entry %d in the life %v, without having committed its later life %v", index, p.identity, noted)
	}
	if noted := r.notes.current.Load().Lineage.Identity; noted != p.identity && noted.Generation <= p.identity.Generation {
		r.node.violation("applies the grants of entry %d of the life %v, but has recorded %v", index, p.identity, noted)
	}
}

// opening is one start of raft in a process.
type opening struct {
	note   *note
	voters []string
	asked  sync.Map // IDs of the members for which a status request has begun and ended since
}

// ask requests the status of a member, and records that.
func (r *run) ask(ctx context.Context, m replica.Member) (replica.Status, error) {
	if o := r.opening.Load(); o != nil {
		defer o.asked.Store(m.ID, true)
	}
	return r.node.cluster.status(ctx, r.node, m)
}

// checkMayServe checks that a new leader has an identity, has looked for a later life, and had not stopped for one.
func (r *run) checkMayServe() {
	r.replica.Read(func(m *lock.Machine) {
		if m.Level() < lock.BaseLevel || m.Identity() == (lock.Identity{}) {
			r.node.violation("serves at the feature level %d, with the identity %v", m.Level(), m.Identity())
		}
	})
	if first := r.notes.first; first.Successor != nil && first.Plan == nil {
		r.node.violation("serves, although it has stopped for %v", first.Successor.Identity)
	}
	o := r.opening.Load()
	if o.note.Lineage.Generation == 0 {
		return
	}

	// A change of members can overtake the requests, so only those count that were voters before and after.
	due := slices.DeleteFunc(r.node.Disk.voters(), func(id string) bool { return !slices.Contains(o.voters, id) })
	for _, m := range o.note.Recovered.Omitted {
		due = append(due, m.ID)
	}
	for _, id := range due {
		if _, asked := o.asked.Load(id); !asked && id != r.node.Name {
			r.node.violation("serves before it has asked %s for a later life", id)
		}
	}
}

// voters returns the voters of the newest configuration on the disk.
func (d *Disk) voters() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	var snapshot raft.SnapshotMeta
	if len(d.snapshots) > 0 {
		snapshot = d.snapshots[0].meta
	}
	for index := d.last; index > snapshot.Index; index-- {
		if l := d.log[index]; l.Type == raft.LogConfiguration {
			return votersOf(raft.DecodeConfiguration(l.Data))
		}
	}
	return votersOf(snapshot.Configuration)
}

// checkAdmitted checks a request that has passed the screen. before is the receiver's introduction at its arrival. If
// that has changed meanwhile, the screen may have seen either.
func (t *transport) checkAdmitted(sender, before replica.Introduction) {
	own := t.introduce()
	hasChanged := own.Identity != before.Identity || own.Blank != before.Blank
	if hasChanged || own.Blank || sender.Blank || own.Life == sender.Life {
		return
	}
	namesSender := slices.ContainsFunc(own.Continues, func(id uint64) bool {
		return id == sender.Life || id == sender.Directory || id == sender.Listed
	})
	if !namesSender || own.Generation <= sender.Generation {
		t.net.rules.report("%s: passes a request of the life %v to raft, but has recorded %v", t.name, sender.Identity, own.Identity)
	}
}
