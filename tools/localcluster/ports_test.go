//go:build unix

package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// firstPort returns a value for -port with which so many nodes have free ports.
func firstPort(t *testing.T, nodes int) int {
	var offsets []int
	for number := 1; number <= nodes; number++ {
		offsets = append(offsets, portsOf(node(number, 0))...)
	}
	return testenv.FreePort(t, offsets[1:]...) // the first is the port itself
}

// With a busy port, neither mode starts or writes anything. The error names the port, and says how to choose others.
func TestBusyPortFailsAtOnce(t *testing.T) {
	port := firstPort(t, 3)
	busy := node(2, port).AdminPort
	listener, err := net.Listen("tcp", loopback(busy))
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)

	for _, mode := range []string{"-demo", "-fresh", "-dir=" + filepath.Join(temporary, "other")} {
		var out strings.Builder
		args := []string{"-dir", filepath.Join(temporary, "cluster"), "-port", strconv.Itoa(port), mode}
		message := fmt.Sprint(run(t.Context(), args, strings.NewReader(""), &out))
		isClear := strings.Contains(message, fmt.Sprintf("port %d is already in use", busy)) && strings.Contains(message, "-port ")
		if !isClear {
			t.Errorf("%s: got the error %q", mode, message)
		}
		files, err := os.ReadDir(temporary)
		if err != nil || len(files) > 0 || out.Len() > 0 {
			t.Errorf("%s: wrote %v and printed %q: %v", mode, files, &out, err)
		}
	}
}

func TestDemoRunsBesideTheOtherTargets(t *testing.T) {
	const mostNodes = 7 // of a bundle
	taken := map[int]bool{}
	for number := 1; number <= mostNodes; number++ { // the first one has the ports of "make run"
		for _, port := range portsOf(node(number, clusterPort)) {
			taken[port] = true
		}
	}
	for _, n := range newSpec("shop", "shop", demoPort).Nodes {
		for _, port := range portsOf(n) {
			if taken[port] {
				t.Errorf("the demo's node %s needs the port %d", n.ID, port)
			}
		}
	}
}
