package main

import (
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/deploy/bundle/description"
)

// The steps of a sequence. Each of the first three revokes a token.
const (
	consoleStep   = "console"   // removes a client
	aliceStep     = "alice"     // removes a client, and changes a setting that the console may not change
	bobStep       = "bob"       // replaces an admin token, which is also in alice's bundle
	rotationStep  = "rotation"  // the console begins or finishes that of the client that it would remove next
	operatorStep  = "operator"  // the console removes alice, whose certificate both bundles use
	installerStep = "installer" // from alice's bundle into sh, for the client that she would remove next
	nodeStep      = "node a"    // goes down or returns; the console runs there while it's up

	pullStep = "pull alice --operator bob" // bob's bundle is pulled only when a refusal says so
)

// All triples of all steps would take too long, so the test tries the triples of each of these lists, and all pairs.
var (
	revokingSteps  = []string{consoleStep, aliceStep, bobStep, pullStep, installerStep, nodeStep}
	outdatingSteps = []string{rotationStep, operatorStep, pullStep, installerStep, nodeStep}
	allSteps       = append([]string{rotationStep, operatorStep}, revokingSteps...)
)

// situation is the state of the cluster and the bundles. Sequences share it, so each step runs only once from it.
type situation struct {
	history  []string // of the first sequence that led here
	files    map[string]savedFile
	running  []string
	accepted []string // hashes of the tokens that the running nodes accept
	revoked  []string // hashes of those that they no longer accept
	outcomes map[string]outcome
}

// outcome is the result of a step.
type outcome struct {
	next    *situation
	refusal string // what a refused command printed on stderr, or ""
}

// explorer moves a cluster between situations.
type explorer struct {
	*managedCluster
	current             *situation
	sequences, refusals int
	rotations           int // installers that have run during one
}

func TestNoSequenceOfThreeStepsRevivesARevokedToken(t *testing.T) {
	length, sequences := 3, 6*6*6+5*5*5+8*8
	info, hasInfo := debug.ReadBuildInfo()
	if hasInfo && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		length, sequences = 1, 6+5+1
	}
	withManagedClusterOf(t, twoOperatorsSpec, func(t *testing.T, c *managedCluster) {
		e := &explorer{managedCluster: c}
		start := e.observe(&situation{}, "start")
		e.explore(start, revokingSteps, length)
		e.explore(start, outdatingSteps, length)
		e.explore(start, allSteps, length-1)
		if e.sequences != sequences {
			t.Errorf("got %d sequences", e.sequences)
		}

		// It takes three steps to miss an apply, so these sequences show what follows.
		for _, step := range []string{nodeStep, aliceStep, nodeStep} {
			start = e.take(start, step).next
		}
		e.explore(start, allSteps, 1)
		if e.refusals == 0 {
			t.Error("no step was refused, so no advice was followed")
		}
		if length > 1 && e.rotations == 0 {
			t.Error("no installer has run during a rotation")
		}
	})
}

// explore tries all sequences of some steps that have a length, and follows the advice of each refusal.
func (e *explorer) explore(from *situation, steps []string, length int) {
	if length == 0 {
		e.sequences++
		return
	}
	for _, step := range steps {
		o := e.take(from, step)
		if o.refusal != "" {
			e.refusals++
			e.followAdvice(from, step, o.refusal)
		}
		e.explore(o.next, steps, length-1)
	}
}

func (e *explorer) followAdvice(from *situation, step, refusal string) {
	_, named, _ := strings.Cut(refusal, "ticketing generate pull @")
	arguments, _, _ := strings.Cut(named, "\n")
	pulled := e.take(from, "pull "+arguments).next
	if again := e.take(pulled, step).refusal; again != "" {
		e.t.Fatalf("%q: %s is still refused after the advice: %s", from.history, step, again)
	}
}

// take returns the outcome of a step, and performs it if that is unknown.
func (e *explorer) take(from *situation, step string) outcome {
	if o, isKnown := from.outcomes[step]; isKnown {
		return o
	}
	if e.current != from {
		e.stop(managedIDs...)
		e.restore(e.current.files, from.files)
		e.start(from.running...)
	}

	e.t.Logf("%q, then %s", from.history, step)
	o := outcome{refusal: e.perform(from, step)}
	o.next = e.observe(from, step)
	isChange := step == consoleStep || step == aliceStep || step == bobStep
	switch {
	case o.refusal != "" && o.next != from:
		e.t.Fatalf("the refused step has changed something: %s", o.refusal)
	case o.refusal == "" && isChange && len(o.next.revoked) == len(from.revoked):
		e.t.Fatal("the change has revoked nothing")
	}
	from.outcomes[step] = o
	return o
}

// perform returns what a refused command has printed on stderr, or "". The console must never refuse.
func (e *explorer) perform(from *situation, step string) (refusal string) {
	alicesClient := nextClient(e.read("alice/nodes/a/tokens"))
	if arguments, isPull := strings.CutPrefix(step, "pull "); isPull {
		e.exits(0, "generate pull @"+arguments)
		return ""
	}
	switch step {
	case consoleStep:
		e.mustChange(edit.RemoveClient, nextClient(e.described("nodes/a/tokens")))
	case rotationStep:
		client, kind := nextClient(e.described("nodes/a/tokens")), edit.RotateToken
		if e.newToken(client) != "" {
			kind = edit.FinishRotation
		}
		e.mustChange(kind, client)
	case operatorStep:
		if e.described("admins/alice/operator.pem") != "" {
			e.mustChange(edit.RemoveUser, "alice")
		}
	case aliceStep:
		e.setLogURL("alice")
		refusal = e.command("generate remove-client @alice --apply " + alicesClient)
		if refusal != "" {
			name := e.path("alice/cluster.toml") // she takes her edit back
			e.restore(e.snapshot("alice/cluster.toml"), map[string]savedFile{name: from.files[name]})
		}
	case bobStep:
		refusal = e.command("generate rotate-token @bob oncall --apply")
	case installerStep:
		refusal = e.install(alicesClient)
	case nodeStep:
		if e.node("a") == nil {
			e.start("a")
		} else {
			e.stop("a")
		}
	default:
		e.t.Fatalf("%q isn't a step", step)
	}
	return refusal
}

// install pipes a client's installer into sh on a new host. The pipeline must either fail, or install a token that
// works, and that outlasts an unfinished rotation.
func (e *explorer) install(client string) (refusal string) {
	line, host := "generate installer @alice --no-program --client "+client, e.t.TempDir()
	r := e.pipe(line, host)
	token := installedToken(host, client)
	if r.Code == exitcode.Refused && token == "" {
		return fmt.Sprintf("%s: %s", line, r.Stderr)
	}
	if r.Code != exitcode.OK {
		e.t.Fatalf("%s: %v", line, r)
	}
	e.wantToken(token, true)

	if newToken := e.newToken(client); newToken != "" {
		e.rotations++
		r = e.pipe(line+" --skip-check", host)
		if r.Code != exitcode.OK || token != newToken || installedToken(host, client) != newToken {
			e.t.Fatalf("finishing the rotation would lock the host out: %v", r)
		}
	}
	return ""
}

// described returns a file of the cluster's description.
func (c *managedCluster) described(name string) string {
	data, errData := c.node("b").files.Description()
	d, err := description.Parse(data)
	clitest.NoErrors(c.t, errData, err)
	return d.Files[name]
}

// newToken returns the new token of a client's unfinished rotation in the cluster, or "".
func (c *managedCluster) newToken(client string) string {
	_, rest, _ := strings.Cut(c.described("nodes/a/tokens"), "\n"+client+".new ")
	token, _, _ := strings.Cut(rest, "\n")
	return token
}

// nextClient returns the first client in a file of tokens that a step may remove.
func nextClient(tokens string) string {
	_, rest, _ := strings.Cut(tokens, "\nold")
	return "old" + rest[:1]
}

// command returns what a refused command has printed on stderr, or "". While a node is down, an apply is incomplete.
func (e *explorer) command(line string) (refusal string) {
	r := e.run(line)
	isIncomplete := r.Code == exitcode.Degraded && e.node("a") == nil
	switch {
	case r.Code == exitcode.Refused:
		return fmt.Sprintf("%s: %s", line, r.Stderr)
	case r.Code != exitcode.OK && !isIncomplete:
		e.t.Fatalf("%s: %v", line, r)
	}
	return ""
}

// observe returns the situation after a step. All running nodes must accept the same tokens, and no revoked one.
func (e *explorer) observe(from *situation, step string) *situation {
	s := &situation{
		history: append(slices.Clone(from.history), step), files: e.snapshot(""), running: e.running(),
		outcomes: map[string]outcome{},
	}
	if maps.Equal(s.files, from.files) && slices.Equal(s.running, from.running) {
		e.current = from
		return from
	}

	s.accepted = e.accepted("b")
	for _, id := range s.running {
		if !slices.Equal(e.accepted(id), s.accepted) {
			e.t.Fatalf("the nodes %s and b accept different tokens", id)
		}
	}
	isAccepted := func(hash string) bool { return slices.Contains(s.accepted, hash) }
	if slices.ContainsFunc(from.revoked, isAccepted) {
		e.t.Fatal("a revoked token is valid again")
	}
	s.revoked = slices.Concat(from.revoked, slices.DeleteFunc(slices.Clone(from.accepted), isAccepted))
	e.current = s
	return s
}
