package nodeconfig

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/deploy/catchup"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

const (
	randomSteps = 30
	promised    = 10 * time.Second
)

// inFakeTime is a bundle whose certificates are valid in a bubble of synctest.
var inFakeTime = sync.OnceValues(render)

// release is one revision of the simulated bundle. Each has its own token, user, namespace and operator, called
// guest-N, and revokes those of the revision before.
type release struct {
	revision revision.Revision
	jobs     []int // the generations of the job's token that are valid
}

func guest(n int) string    { return "guest-" + strconv.Itoa(n) }
func jobToken(n int) string { return fmt.Sprintf("job-%d-0123456789abcdef", n) }

// simulated is a node with the real Manager and CatchUp, and what the test knows about it without asking them.
type simulated struct {
	*machine
	w       *world
	id      string
	side    int              // of the partition
	catchUp *catchup.CatchUp // nil while it is stopped
	stop    func()

	installed, own int // the releases of its installer, and of its files
	floor          int // it must reject all that this release revokes
	hasEdit        bool
}

// world is a cluster with an operator, and a job that always holds a lock.
type world struct {
	*rand.Rand
	t        *testing.T
	mu       sync.Mutex // guards side and catchUp of the nodes
	nodes    []*simulated
	releases []release
	job      int // the generation of the token that the job uses
	planted  string
	history  []string
}

func (n *simulated) filesOf(number int) files {
	f, r := maps.Clone(n.first), n.w.releases[number]
	f[revision.File] = r.revision.Encode()
	tokens := guest(number) + " " + guest(number) + "-0123456789abcdef\n"
	for i, generation := range r.jobs {
		tokens += []string{"job ", "job.new "}[i] + jobToken(generation) + "\n"
	}
	f[tokensFile] = []byte(tokens)
	f[credentialsFile] = fmt.Appendf(bytes.Clone(f[credentialsFile]),
		"\n[[credential]]\nname = '%s'\nrole = 'viewer'\nhash = 'sha256:%064x'\n", guest(number), number+1)
	f[SettingsFile] = fmt.Appendf(bytes.Clone(f[SettingsFile]), "\n[[namespace]]\nprefix = '%[1]s/'\nclients = ['%[1]s', 'job']\n", guest(number))
	return f
}

func (n *simulated) Members() (list []replica.MemberState) {
	for _, other := range n.w.nodes {
		list = append(list, replica.MemberState{Member: replica.Member{ID: other.id}, Voter: true})
	}
	return list
}

func (n *simulated) RemovedMembers() []string                         { return nil }
func (n *simulated) TransferLeadership(context.Context, string) error { return nil }

// AskCredentials hangs if the other node is cut off, and fails at once if it is stopped.
func (n *simulated) AskCredentials(ctx context.Context, m replica.Member, query url.Values, into any) error {
	to := n.w.nodes[m.ID[0]-'a']
	n.w.mu.Lock()
	isCutOff, peer := to.side != n.side, to.catchUp
	n.w.mu.Unlock()
	switch {
	case isCutOff:
		<-ctx.Done()
		return ctx.Err()
	case peer == nil:
		return errors.New("connection refused")
	}
	data, _ := json.Marshal(peer.Offer(n.id, query))
	return json.Unmarshal(data, into)
}

// Offer is that of the Manager, unless a mistake is planted.
func (n *simulated) Offer(after revision.Revision) *revision.Credentials {
	c := n.Manager.Offer(after)
	switch {
	case c == nil || n.w.planted == "a node doesn't pass on what it took" && n.Status().TakenRevision > 0:
		return nil
	case n.w.planted == "edits travel" && n.hasEdit:
		edited := *c
		edited.Tokens = append(bytes.Clone(c.Tokens), n.edit()...)
		return &edited
	case n.w.planted == "withdrawals don't travel":
		without := *c
		without.Revision.Withdrawn = nil
		return &without
	}
	return c
}

func (n *simulated) edit() string { return "own-" + n.id + " own-" + n.id + "-0123456789abcdef\n" }

func (n *simulated) boot() {
	if n.w.planted == "a restart forgets" && n.Manager != nil && n.Status().TakenRevision > 0 {
		os.Remove(filepath.Join(n.data, storeDir, recordFile))
	}
	n.start()
	u := catchup.New(catchup.Config{Self: n.id, Files: n, Changed: func() {}, Logger: slog.New(slog.DiscardHandler)})
	n.w.locked(func() { n.catchUp = u })

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { u.Run(ctx, n) })
	n.stop = func() {
		n.w.locked(func() { n.catchUp = nil })
		cancel()
		running.Wait()
		synctest.Wait()
	}
}

func (w *world) locked(change func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
}

// pass lets fake time pass, until all nodes are idle.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// reached returns the running nodes on one side of the partition.
func (w *world) reached(side int) []*simulated {
	return slices.DeleteFunc(slices.Clone(w.nodes), func(n *simulated) bool { return n.catchUp == nil || n.side != side })
}

// change makes a release with the next step of the job's rotation, unless the job still needs its old token.
func (w *world) change() {
	last := w.releases[len(w.releases)-1]
	next := release{revision: last.revision.Next(), jobs: []int{w.job}}
	if len(last.jobs) == 1 || last.jobs[1] != w.job {
		next.jobs = append(next.jobs, w.job+1)
	}
	withdrawal := revision.Withdrawal{Name: guest(len(w.releases) - 1), Through: time.Unix(1, 0)}
	next.revision.Withdrawn = append(slices.Clone(last.revision.Withdrawn), withdrawal)
	w.releases = append(w.releases, next)
}

// apply sends a release to the nodes of one side. The job switches to a new token when a node has accepted that.
func (w *world) apply(number, side int) error {
	isNewest := number == len(w.releases)-1
	for _, n := range w.reached(side) {
		_, err := n.send(n.filesOf(number), false)
		if err != nil && isNewest {
			return fmt.Errorf("node %s refuses the newest release: %w", n.id, err)
		}
		if err == nil {
			n.own, n.floor = number, max(n.floor, number)
		}
		if isNewest {
			w.job = slices.Max(w.releases[number].jobs)
		}
	}
	return nil
}

// reinstall runs an installer. It replaces the node's own release, but not a newer one from another node.
func (n *simulated) reinstall(number int) {
	n.installMerged(n.filesOf(number))
	hasTaken := n.floor > n.own
	if !hasTaken || number > n.floor {
		n.floor = number
	}
	n.installed, n.own = number, number
	if n.catchUp != nil {
		n.reload()
	}
}

// step does one random thing.
func (w *world) step() error {
	n, number := w.nodes[w.IntN(len(w.nodes))], w.IntN(len(w.releases))
	note := func(what string) {
		w.history = append(w.history, fmt.Sprintf("%s (node %s, release %d)", what, n.id, number))
	}
	switch choice := w.IntN(16); {
	case choice < 4:
		w.change()
		number = len(w.releases) - 1
		note("change and apply")
		return w.apply(number, n.side)
	case choice < 5:
		note("apply")
		return w.apply(number, n.side)
	case choice < 8:
		note("install")
		n.reinstall(number)
	case choice < 11:
		note("change sides")
		w.locked(func() { n.side = 1 - n.side })
	case n.catchUp == nil:
		note("start")
		n.boot()
	case choice < 12 && !n.hasEdit:
		note("edit")
		n.editHere(tokensFile, "", n.edit())
		n.hasEdit = true
		n.reload()
	case choice < 14:
		note("stop")
		n.stop()
	default:
		note("restart")
		n.stop()
		n.boot()
	}
	return nil
}

// wait lets a short time pass, or the promised one. Then the nodes of each side must have the newest release among them.
func (w *world) wait() {
	if w.IntN(2) == 0 {
		pass(time.Duration(w.IntN(3000)) * time.Millisecond)
		return
	}
	w.history = append(w.history, "wait")
	pass(promised)
	for side := range 2 {
		newest := 0
		for _, n := range w.reached(side) {
			newest = max(newest, n.floor)
		}
		for _, n := range w.reached(side) {
			n.floor = newest
		}
	}
}

func (n *simulated) inEffect() config.Config {
	n.reloading.Lock()
	defer n.reloading.Unlock()
	return n.config
}

func (n *simulated) accepts(secret string) bool {
	return slices.ContainsFunc(n.inEffect().ClientTokens, func(t config.Token) bool { return string(t.Secret()) == secret })
}

// checkRevoked returns an error if a node accepts what it must not.
func (n *simulated) checkRevoked() error {
	l := n.running.Load()
	for number := range n.floor {
		name := guest(number)
		uri, _ := url.Parse(link.OperatorURI + name)
		for what, isAccepted := range map[string]bool{
			"token":     n.accepts(name + "-0123456789abcdef"),
			"user":      slices.ContainsFunc(l.Credentials, func(c access.Credential) bool { return c.Name == name }),
			"namespace": slices.ContainsFunc(n.inEffect().Namespaces, func(ns config.Namespace) bool { return ns.Prefix == name+"/" }),
			"operator":  !n.Withdrawn(&x509.Certificate{URIs: []*url.URL{uri}, NotBefore: time.Unix(1, 0)}),
		} {
			if isAccepted {
				return fmt.Errorf("node %s accepts the %s %s after release %d", n.id, what, name, n.floor)
			}
		}
	}
	for generation := range n.w.releases[n.floor].jobs[0] {
		if n.accepts(jobToken(generation)) {
			return fmt.Errorf("node %s accepts the job's token %d after release %d", n.id, generation, n.floor)
		}
	}
	for _, other := range n.w.nodes {
		if n.accepts(strings.Fields(other.edit())[1]) != (other == n && n.hasEdit) {
			return fmt.Errorf("node %s is wrong about the token that was added on %s", n.id, other.id)
		}
	}
	return nil
}

// renew lets the job reconnect, as core/server does, to any node that can be elected. That node must accept it if any node
// that it reaches knows the token.
func (w *world) renew() error {
	majority := w.reached(0)
	if len(majority) < 2 {
		majority = w.reached(1)
	}
	isKnown := slices.ContainsFunc(majority, func(n *simulated) bool { return slices.Contains(w.releases[n.floor].jobs, w.job) })
	if len(majority) < 2 || !isKnown {
		return nil
	}

	leader := majority[w.IntN(len(majority))]
	if !leader.accepts(jobToken(w.job)) && w.planted != "an unknown token is rejected at once" {
		leader.catchUp.Recheck(context.Background())
		synctest.Wait()
	}
	if !leader.accepts(jobToken(w.job)) {
		return fmt.Errorf("the leader %s rejects the job's current token %d", leader.id, w.job)
	}
	return nil
}

func (w *world) check() (err error) {
	synctest.Wait()
	for _, n := range slices.Concat(w.reached(0), w.reached(1)) {
		err = errors.Join(err, n.checkRevoked())
	}
	return errors.Join(err, w.renew())
}

// simulate returns the first broken promise of a run.
func simulate(t *testing.T, seed uint64, planted string) (err error) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{Rand: rand.New(rand.NewPCG(seed, 0)), t: t, planted: planted, releases: []release{{revision.First(), []int{0}}}}
		for _, id := range []string{"a", "b", "c"} {
			m := &machine{t: t, etc: t.TempDir(), data: t.TempDir()}
			m.first = filesOf(t, inFakeTime, id, m.data)
			b, _ := inFakeTime()
			m.operator = certs.Authorities(b.File("admins/ops/operator.pem"))
			w.nodes = append(w.nodes, &simulated{machine: m, w: w, id: id})
		}
		for _, n := range w.nodes {
			n.reinstall(0)
			n.boot()
			defer func() { n.stop() }()
		}

		for i := 0; i < randomSteps && err == nil; i++ {
			err = errors.Join(w.step(), w.check())
			w.wait()
			err = errors.Join(err, w.check())
		}
		if err != nil {
			err = fmt.Errorf("SEED=%d: %w\n%s", seed, err, strings.Join(w.history, "\n"))
		}
	})
	return err
}

func numberIn(name string, otherwise uint64) uint64 {
	n, err := strconv.ParseUint(os.Getenv(name), 10, 64)
	if err != nil {
		return otherwise
	}
	return n
}

// From 10 s after a node has met a peer with a newer revision, it accepts nothing that this revokes, and a leader never
// rejects the current token of a job. SEED and RUNS choose other runs.
func TestRandomChangesKeepRevokedCredentialsRevoked(t *testing.T) {
	t.Parallel()
	for run := range numberIn("RUNS", 2) {
		if err := simulate(t, numberIn("SEED", 1)+run, ""); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRandomChangesFindPlantedMistakes(t *testing.T) {
	t.Parallel()
	for mistake, first := range map[string]uint64{ // the seeds only save time
		"a node doesn't pass on what it took": 1, "edits travel": 1, "withdrawals don't travel": 1,
		"a restart forgets": 3, "an unknown token is rejected at once": 1,
	} {
		seed := first
		for simulate(t, seed, mistake) == nil {
			seed++
			if seed == first+40 {
				t.Fatalf("not found: %s", mistake)
			}
		}
		t.Logf("seed %d finds: %s", seed, mistake)
	}
}
