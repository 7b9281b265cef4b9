//go:build appliance

package appliance_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Three appliances form a cluster from one bundle, with static addresses.
func TestClusterFromOneBundle(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can connect virtual machines to each other")
	}
	dir := t.TempDir()
	spec := "name = \"locks\"\ntarget = \"appliance\"\n[[client]]\nname = \"app\"\n[[admin]]\nname = \"admin\"\nrole = \"admin\"\n"
	var machines []*machine
	for i, id := range []string{"a", "b", "c"} {
		m := newMachine(t, "4G")
		m.number = i + 1
		host := fmt.Sprintf("10.0.77.%d", 11+i)
		spec += fmt.Sprintf("[[node]]\nid = %q\nhosts = [%q]\naddress = \"%s/24\"\n", id, host, host)
		m.args = []string{"-cdrom", filepath.Join(dir, "locks/nodes", id, "appliance.iso")}
		machines = append(machines, m)
	}
	file := filepath.Join(dir, "cluster.toml")
	if err := os.WriteFile(file, []byte(spec), 0o600); err != nil {
		t.Fatal(err)
	}
	first := machines[0]
	first.must(env(t, "TICKETING"), "generate", "render", file, "--out", filepath.Join(dir, "locks"))
	connect(t, machines)
	for _, m := range machines {
		m.start()
	}
	first.awaitScreen("healthy: locks are granted")
	if text := first.screen.text(); !strings.Contains(text, "of a cluster") || strings.Contains(text, "with the code") {
		t.Error("the screen must show the role in the cluster, and no code to sign in")
	}
	first.must(filepath.Join(dir, "locks/clients/app/acquire.sh"), "order-42", "--", "true")
}

// connect connects machines to a bridge, on which this machine has an address too.
func connect(t *testing.T, machines []*machine) {
	t.Helper()
	bridge := fmt.Sprintf("tk%dbr", os.Getpid()%100000)
	ip := func(args ...string) { machines[0].must("ip", args...) }
	ip("link", "add", bridge, "type", "bridge")
	t.Cleanup(func() { ip("link", "del", bridge) })
	ip("address", "add", "10.0.77.1/24", "dev", bridge)
	ip("link", "set", bridge, "up")
	for _, m := range machines {
		port := fmt.Sprintf("tk%dm%d", os.Getpid()%100000, m.number)
		ip("tuntap", "add", "dev", port, "mode", "tap")
		t.Cleanup(func() { ip("link", "del", port) })
		ip("link", "set", port, "master", bridge, "up")
		m.network = "tap,id=net,ifname=" + port + ",script=no,downscript=no"
	}
}
