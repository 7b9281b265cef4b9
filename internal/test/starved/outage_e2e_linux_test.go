//go:build e2e

package starved

import (
	"cmp"
	"fmt"
	"os"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	// nodeCores is each node's CPU limit.
	nodeCores = 0.05
	// callInterval is how often each client acquires a short lock.
	callInterval = 5 * time.Second
	// warmUp lets each client start, renew its lock and make a call, for which it may open different connections.
	warmUp = 3 * callInterval
	// recoveryTime is how soon after its cause an outage must end.
	recoveryTime = 20 * time.Second
	freezeTime   = 10 * time.Second
	// A cluster serves if it grants servedShare of the usual locks in each of servedWindows windows in a row.
	servedShare   = 0.8
	servedWindows = 3
	window        = 3 * time.Second
)

// fleetSizes are the numbers of clients among which BenchmarkOutage searches.
const fleetSizes = "25 50 70 100 140 200 280"

// outages return when their cause has ended.
var outages = []struct {
	name  string
	cause func(*testcluster.Cluster, *testcluster.Node)
}{
	{"healthy", nil},
	{"killed", func(_ *testcluster.Cluster, leader *testcluster.Node) { leader.Kill() }},
	{"frozen", func(c *testcluster.Cluster, leader *testcluster.Node) {
		follower := c.Running(leader)[0]
		leader.Freeze()
		follower.Freeze()
		time.Sleep(freezeTime)
		leader.Thaw()
		follower.Thaw()
	}},
	{"restarted", func(c *testcluster.Cluster, _ *testcluster.Node) {
		c.Kill()
		for _, n := range c.Nodes {
			n.Start()
		}
	}},
}

// BenchmarkOutage finds the most clients with which small nodes serve again after an outage. Each client holds one
// lock, and acquires another every five seconds. A new cluster is started for each number of clients that it tries.
func BenchmarkOutage(b *testing.B) {
	versions := []struct{ name, server, library string }{
		{"released", released.Latest, released.Latest},
		{"mixed", "", released.Latest},
		{"today", "", ""},
	}
	for _, language := range []string{"node", "python"} {
		for _, v := range versions {
			for _, outage := range outages {
				b.Run(language+"/"+v.name+"/"+outage.name, func(b *testing.B) {
					t := trial{serverOf(b, v.server), fleetOf(b, language, v.library), outage.cause}
					fmt.Printf("%s: the most clients are %s\n", b.Name(), t.mostClients(b))
				})
			}
		}
	}
}

// serverOf returns the program of a commit, or today's.
func serverOf(b *testing.B, commit string) string {
	if commit != "" {
		return released.Program(b, commit)
	}
	if prebuilt := os.Getenv("PROGRAM"); prebuilt != "" {
		return prebuilt
	}
	return testenv.Program(b)
}

// fleetOf returns the command that plays the clients with the library of a commit, or with today's.
func fleetOf(b *testing.B, language, commit string) []string {
	root, source := testenv.Root(b), testenv.Root(b)
	if commit != "" {
		source = released.Source(b, commit)
	}
	if language == "python" {
		path := "PYTHONPATH=" + source + "/clients/python/src"
		return []string{"env", path, need.Tool(b, "python3"), root + "/clients/python/bench_fleet.py"}
	}
	library := testenv.NodeLibraryOf(b, source) + "/dist/esm/index.js"
	return []string{need.Tool(b, "node"), root + "/clients/node/bench/fleet.mjs", library}
}

// trial is an outage of one server's version under one library.
type trial struct {
	server string
	fleet  []string
	cause  func(c *testcluster.Cluster, leader *testcluster.Node) // nil if the cluster stays healthy
}

// mostClients bisects the sizes of the fleet.
func (t trial) mostClients(b *testing.B) string {
	sizes := strings.Fields(cmp.Or(os.Getenv("CLIENTS"), fleetSizes))
	passed := sort.Search(len(sizes), func(i int) bool {
		serves := false
		b.Run(sizes[i], func(b *testing.B) { serves = t.run(b, sizes[i]) })
		return !serves
	})
	switch passed {
	case 0:
		return "fewer than " + sizes[0]
	case len(sizes):
		return "at least " + sizes[passed-1]
	}
	return sizes[passed-1]
}

// run reports whether the cluster serves this many clients in time. The nodes get their limit once all have connected.
func (t trial) run(b *testing.B, size string) bool {
	clients, err := strconv.Atoi(size)
	check(b, err)
	c := startSmallCluster(b, t.server)
	command := append(newGroup(b).wrapper(), t.fleet...)
	f := fleet{startProgram(b, c.Env(), append(command, size)), clients}
	time.Sleep(warmUp)
	leader := c.Leader()
	c.limit(nodeCores)

	allowed := recoveryTime
	if t.cause == nil {
		time.Sleep(callInterval)
		allowed = 0
	} else {
		t.cause(c.Cluster, leader)
	}
	took, serves := f.awaitService(allowed)
	_, lost := f.counts()
	if serves {
		fmt.Printf("%s: serves within %.0f s; %d locks lost\n", b.Name(), took.Seconds(), lost)
	} else {
		fmt.Printf("%s: doesn't serve; %d locks lost\n", b.Name(), lost)
	}
	return serves
}

// fleet is a process that plays many clients. It answers each line with its numbers of short locks and of lost ones.
type fleet struct {
	*program
	clients int
}

func (f fleet) counts() (granted, lost int) {
	_, err := fmt.Fprintln(f.commands)
	check(f.b, err)
	check(f.b, f.output.SetReadDeadline(time.Now().Add(commandTimeout)))
	_, err = fmt.Fscanln(f.answers, &granted, &lost)
	check(f.b, err)
	return granted, lost
}

// awaitService returns when the first of the windows with service began, unless that is later than allowed.
func (f fleet) awaitService(allowed time.Duration) (took time.Duration, serves bool) {
	enough := servedShare * float64(f.clients) * window.Seconds() / callInterval.Seconds()
	began := time.Now()
	before, _ := f.counts()
	for served := 0; served < servedWindows; {
		time.Sleep(window)
		granted, _ := f.counts()
		served++
		if float64(granted-before) < enough {
			served, took = 0, time.Since(began)
		}
		if took > allowed {
			return 0, false
		}
		before = granted
	}
	return took, true
}
