//go:build e2e && unix

package mistakes

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// exitRefused is the exit code of a command that has changed nothing, for a reason that it prints.
const exitRefused = 7

// besideMajority returns a killed node, and the two others, which have granted the key "held" without it.
func besideMajority(t *testing.T, o testcluster.Options) (lone *testcluster.Node, majority *testcluster.Cluster, held uint64) {
	c := testcluster.Start(t, o)
	lone, majority = c.Nodes[0], c.Of(c.Nodes[1:]...)
	makeLeader(t, c, lone) // so it has the whole log
	lone.Kill()
	return lone, majority, grantOf(t, majority, "held")
}

// recoverAlone runs "ticketing recover" to make a node the only voter.
func recoverAlone(t *testing.T, n *testcluster.Node) testcluster.Result {
	peers := filepath.Join(t.TempDir(), "peers.json")
	if err := os.WriteFile(peers, fmt.Appendf(nil, `[{"id": %q, "address": %q}]`, n.ID, n.Raft), 0o600); err != nil {
		t.Fatal(err)
	}
	return n.Command("recover", "--peers", peers, noGracePeriod)
}

// wantRejoin starts a node, and fails the test unless it can lead the majority's cluster.
func wantRejoin(t *testing.T, lone *testcluster.Node, majority *testcluster.Cluster, held uint64) {
	t.Helper()
	lone.Start()
	all := majority.Of(append(majority.Nodes, lone)...)
	makeLeader(t, all, lone)
	wantHolder(t, all, "held", held)
}

// A node counts as gone unless it answers within two seconds.
func TestTimingRecoverIsRefusedBesideAMajority(t *testing.T) {
	t.Parallel()
	lone, majority, held := besideMajority(t, testcluster.Options{ProductionTimers: true})
	if r := recoverAlone(t, lone); r.Code != exitRefused || !strings.Contains(r.Output, "still run") {
		t.Fatalf("recover: got %+v, want a refusal", r)
	}
	wantRejoin(t, lone, majority, held)
}

// The majority has two seconds to answer the node that starts.
func TestTimingRecoveryIsRefusedIfTheMajorityReturnsAndCanBeWithdrawn(t *testing.T) {
	t.Parallel()
	lone, majority, held := besideMajority(t, testcluster.Options{ProductionTimers: true})
	majority.Kill()
	if r := recoverAlone(t, lone); r.Code != 0 {
		t.Fatalf("recover: %+v", r)
	}
	majority.Start()

	lone.Start()
	testenv.Await(t, "the refusal, and how to withdraw", func() bool {
		log := lone.Log()
		return strings.Contains(log, "recovery refused") && strings.Contains(log, "--withdraw")
	})
	awaitInStatus(t, majority, lone, "recovery refused")
	if answer := lone.Post("acquire", `{"key": "held"}`); answer.Token != 0 {
		t.Errorf("the recovered node grants a held key: %s", answer.Body)
	}
	wantHolder(t, majority, "held", held)

	lone.Kill()
	if r := lone.Command("recover", "--withdraw"); r.Code != 0 {
		t.Fatalf("recover --withdraw: %+v", r)
	}
	wantRejoin(t, lone, majority, held)
}

// In a partition, nothing shows that the majority lives, so both sides grant. That ends when they meet.
func TestMajorityStopsWhenItMeetsTheNodeThatWasRecoveredInAPartition(t *testing.T) {
	t.Parallel()
	lone, majority, _ := besideMajority(t, testcluster.Options{Hosts: true, TLS: true, ProductionTimers: true})
	lone.Cut(majority.Nodes...)
	if r := recoverAlone(t, lone); r.Code != 0 {
		t.Fatalf("recover: %+v", r)
	}
	recovered := majority.Of(lone)
	recovered.Start()
	newer := grantOf(t, recovered, "only-in-the-new-life")
	if older := grantOf(t, majority, "only-in-the-old-life"); older >= newer {
		t.Errorf("got the token %d after the recovery, and %d on the old side", newer, older)
	}

	lone.Heal(majority.Nodes...)
	for _, n := range majority.Nodes {
		awaitInStatus(t, majority, n, "node "+lone.ID+namesSuccessor)
		awaitInStatus(t, recovered, lone, "node "+n.ID+" is refused")
	}
	for _, n := range majority.Nodes {
		if answer := n.Post("acquire", `{"key": "after-the-meeting"}`); answer.Token != 0 {
			t.Errorf("%s still grants: %s", n.ID, answer.Body)
		}
	}
	wantHolder(t, recovered, "only-in-the-new-life", newer)
	grantOf(t, recovered, "after-the-meeting")
	for _, n := range majority.Nodes {
		wantDataOf(t, n, "only-in-the-old-life", "only-in-the-new-life")
	}
}
