package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
)

const (
	catchUpTime = 2 * time.Second
	restartTime = 4 * time.Second
	turnTime    = 10 * time.Second
)

// world simulates a cluster. Unlike a real leader, it accepts every change of members, and fails the test if
// one costs the majority.
type world struct {
	t  *testing.T
	mu sync.Mutex

	base      revision.Revision
	nodes     map[string]*fakeNode
	members   []*fakeMember
	leader    string
	turnUntil time.Time
	changes   []string // such as "update a", in their order
	// open are the leader's client connections.
	open       []Connection
	uses       []Use
	namespaces []config.Namespace
	// grantsNothing means that no restart can cost the majority.
	grantsNothing bool
	// after is called after each request. Its error replaces the answer.
	after func() error
}

type fakeNode struct {
	state    apitypes.Bundle
	err      error     // it doesn't answer
	upAt     time.Time // end of a restart
	setting  string    // of those that need a restart, the value in effect
	wanted   string
	token    string
	oldCA    bool
	revoked  bool // the token with the name old
	rejects  bool
	restarts int
}

type fakeMember struct {
	id, raft string
	votes    bool
	upAt     time.Time // when it has caught up
}

// files stands for the files of a bundle.
type files struct {
	Bundle
	setting  string // "bad" lets no node start
	token    string // of the client app
	revokes  bool   // the token with the name old
	settings []apitypes.SettingChange
}

var errDown = errors.New("connection refused")

// each runs a test for each scenario, with fake time.
func each(t *testing.T, scenarios []scenario, test func(t *testing.T, s *scenario)) {
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, &s) }) })
	}
}

func noFault() error { return nil }

// newWorld returns a cluster of voters. The first one leads.
func newWorld(t *testing.T, ids string) *world {
	w := &world{t: t, base: revision.First(), nodes: map[string]*fakeNode{}, leader: ids[:1], after: noFault}
	for id := range strings.FieldsSeq(ids) {
		w.install(id, w.base)
		w.members = append(w.members, &fakeMember{id: id, raft: id + ":5226", votes: true})
	}
	return w
}

func (w *world) install(id string, r revision.Revision) {
	w.nodes[id] = &fakeNode{state: apitypes.Bundle{Node: id, Allowed: true, Revision: &r, Start: "0"}}
}

// bundle returns the next revision with these nodes, and installs those that are new.
func (w *world) bundle(ids, removed string) *files {
	f := &files{Bundle: Bundle{Dir: "locks", Revision: w.base.Next(), Removed: strings.Fields(removed)}}
	f.CheckCertificates = func(string, []string) (faults, warnings []string) { return nil, nil }
	f.Install = func(n config.Member) string { return "install " + n.ID }
	f.Replace = func(n config.Member) string { return "install " + n.ID + " --replace" }
	f.Restart = func(n config.Member) string { return "restart " + n.ID }
	for id := range strings.FieldsSeq(ids) {
		f.Nodes = append(f.Nodes, config.Member{ID: id, Raft: id + ":5226", Client: id + ":5225"})
		if w.nodes[id] == nil {
			w.install(id, f.Revision)
		}
	}
	return f
}

// apply does what the command does, and returns the refusals or the remaining problems.
func (w *world) apply(ctx context.Context, f *files, skipSteps bool) []Problem {
	r := &Rollout{
		Bundle: f.Bundle, Cluster: operator{w, f}, SkipSteps: skipSteps, Timeout: time.Minute,
		Planned: func([]Step) {}, Done: func(Step, bool) {}, Waiting: func(string) {},
	}
	plan := r.Prepare(ctx)
	if plan.Refusals != nil {
		return plan.Refusals
	}
	return r.Run(ctx, plan)
}

func (w *world) member(id string) *fakeMember {
	for _, m := range w.members {
		if m.id == id {
			return m
		}
	}
	return nil
}

func (w *world) up(id string) bool {
	return w.nodes[id].err == nil && !time.Now().Before(w.nodes[id].upAt)
}

func (w *world) view() (list members) {
	for _, m := range w.members {
		one := apitypes.Member{ID: m.id, Raft: m.raft, Client: m.id + ":5225", Role: apitypes.RoleNonvoter, Health: apitypes.Healthy}
		if m.votes {
			one.Role = apitypes.RoleVoter
		}
		if m.id == w.leader {
			one.Role = apitypes.RoleLeader
		}
		if time.Now().Before(m.upAt) {
			one.Health = apitypes.Behind
		}
		if !w.up(m.id) {
			one.Health = apitypes.Unreachable
		}
		list = append(list, one)
	}
	return list
}

func (w *world) hasMajority() bool { return w.view().canSpare("") }

func (w *world) voters() string {
	var ids []string
	for _, m := range w.members {
		if m.votes {
			ids = append(ids, m.id)
		}
	}
	slices.Sort(ids)
	return strings.Join(ids, " ")
}

func (w *world) changed(action Action, id string) {
	w.changes = append(w.changes, fmt.Sprint(action, " ", id))
	onlyNode := len(w.members) == 1
	if action != Update && !onlyNode && !w.grantsNothing && !w.hasMajority() {
		w.t.Errorf("no majority after %v", w.changes)
	}
}

// operator is the Cluster of one run of apply.
type operator struct {
	*world
	files *files
}

// request runs a request to a node, or with an empty id to the leader.
func (o operator) request(ctx context.Context, id string, handle func() error) error {
	time.Sleep(time.Millisecond) // lets another operator take turns; synctest makes it free
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case id == "" && !o.hasMajority():
		return &answer.Problem{Code: answer.NoLeader, Message: "no leader"}
	case id != "" && o.nodes[id].err != nil:
		return o.nodes[id].err
	case id != "" && !o.up(id):
		return errDown
	}

	err := handle()
	if lost := o.after(); lost != nil {
		return lost
	}
	return err
}

func (o operator) State(ctx context.Context, id string) (state apitypes.Bundle, err error) {
	err = o.request(ctx, id, func() error {
		n := o.nodes[id]
		state = n.state
		if n.wanted != n.setting {
			state.NeedRestart = []string{"max_waiters"}
		}
		return nil
	})
	return state, err
}

func (o operator) Send(ctx context.Context, id string, dryRun bool) (plan apitypes.BundlePlan, err error) {
	err = o.request(ctx, id, func() error {
		n, f := o.nodes[id], o.files
		if n.rejects || o.member(id) == nil || !f.Revision.Descends(*n.state.Revision) {
			return answer.Problem{Code: answer.Rejected, Message: "rejected"}.WithHint("Nothing was changed.", "Ask the node.")
		}
		if f.setting != n.setting {
			plan.NeedRestart = []string{"max_waiters"}
		}
		if f.token != n.token {
			plan.Added = []apitypes.BundleCredential{{Kind: apitypes.ClientCredential, Name: "app"}}
			plan.Revoked = plan.Added
		}
		if f.revokes && !n.revoked {
			plan.Revoked = []apitypes.BundleCredential{{Kind: apitypes.ClientCredential, Name: "old"}}
		}
		plan.Settings = f.settings
		if n.oldCA {
			plan.Files = []string{ServerCertificate}
		}
		if dryRun {
			return nil
		}

		if n.state.Revision.ID != f.Revision.ID || n.state.Returned+n.state.Unconfirmed != "" {
			o.changed(Update, id)
		}
		n.state.Revision, n.state.Returned, n.state.Unconfirmed = &f.Revision, "", ""
		n.wanted, n.token, n.oldCA = f.setting, f.token, false
		return nil
	})
	return plan, err
}

func (o operator) HasForeignCA(_ context.Context, id string) bool { return o.nodes[id].oldCA }

func (o operator) Restart(ctx context.Context, id string) error {
	return o.request(ctx, id, func() error {
		n := o.nodes[id]
		n.restarts++
		n.state.Start = fmt.Sprint(n.restarts)
		n.upAt = time.Now().Add(restartTime)
		if n.wanted == "bad" {
			n.wanted, n.state.Returned = n.setting, "address already in use"
		}
		n.setting = n.wanted
		o.changed(Restart, id)
		return nil
	})
}

func (o operator) Members(ctx context.Context) ([]apitypes.Member, error) {
	var list members
	if err := o.request(ctx, "", func() error { list = o.view(); return nil }); err != nil {
		return nil, err
	}
	return list, nil
}

func (o operator) KeepsIssuer(_ context.Context, id string) bool { return !o.nodes[id].oldCA }

func (o operator) Clients(context.Context) Clients {
	return Clients{Open: slices.Clone(o.open), Uses: o.uses, Namespaces: o.namespaces}
}

func (o operator) TakeTurn(ctx context.Context, id string) error {
	return o.request(ctx, "", func() error {
		unhealthy := func(m apitypes.Member) bool { return m.ID != id && m.Health != apitypes.Healthy }
		if time.Now().Before(o.turnUntil) || slices.ContainsFunc(o.view(), unhealthy) {
			return errors.New("not this node's turn")
		}
		o.turnUntil = time.Now().Add(turnTime)
		return nil
	})
}

func (o operator) Act(ctx context.Context, action string, fields map[string]string) error {
	return o.request(ctx, "", func() error {
		id := fields["id"]
		m := o.member(id)
		switch {
		case action == "transfer":
			o.leader = fields["to"]
		case action == "add-member":
			return o.add(id, fields["raft"])
		case m == nil:
			return &answer.Problem{Code: answer.Rejected, Message: "not a member"}
		case action == "promote-member" && !m.votes:
			m.votes = true
			o.changed(Promote, id)
		case action == "remove-member":
			if id == o.leader {
				o.t.Errorf("removed the leader %s", id)
			}
			o.members = slices.DeleteFunc(o.members, func(other *fakeMember) bool { return other == m })
			o.changed(Remove, id)
		}
		return nil
	})
}

func (w *world) add(id, raft string) error {
	if slices.ContainsFunc(w.members, func(m *fakeMember) bool { return m.raft == raft && m.id != id }) {
		return &answer.Problem{Code: answer.Rejected, Message: "the address belongs to another member"}
	}
	switch m := w.member(id); {
	case m == nil:
		w.members = append(w.members, &fakeMember{id: id, raft: raft, upAt: time.Now().Add(catchUpTime)})
		w.changed(Add, id)
	case m.raft != raft:
		m.raft = raft
		w.changed(Move, id)
	}
	return nil
}
