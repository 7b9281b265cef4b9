//go:build dist

package main

import (
	"bytes"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// managed is a cluster from the package, and the operator's machine with its bundle.
type managed struct {
	t     *testing.T
	desk  *machine
	nodes []*machine
}

const (
	bundleDir   = "/srv/shop"
	packageFile = "/srv/ticketing.deb"
	asApp       = "TICKETING_CLIENT_FILE=" + bundleDir + "/clients/app/client.json ticketing "
	asBilling   = "TICKETING_CLIENT_FILE=/srv/billing.json ticketing "
)

var nodeIDs = []string{"a", "b", "c"}

// An operator changes a cluster under real systemd from another machine. A job keeps its lock throughout.
func TestApplyOnPackages(t *testing.T) {
	c := setUp(t)
	job := c.desk.command(asApp + "run job --lease 30s -- sh -c 'touch /srv/started; read -r end'")
	var output bytes.Buffer
	job.Stdout, job.Stderr = &output, &output
	end, err := job.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := job.Start(); err != nil {
		t.Fatal(err)
	}
	testenv.AwaitWithin(t, timeout, "the job", func() bool { return c.desk.command("test -e /srv/started").Run() == nil })

	c.addTeam()
	c.restartForSetting()
	c.desk.run("ticketing generate renew " + bundleDir + " --ca-keys /srv/offline --apply")
	c.revokeTeam()
	c.installAgain()

	fmt.Fprintln(end)
	if err := job.Wait(); err != nil {
		t.Errorf("the job: %v\n%s", err, &output)
	}
	c.nodes[0].run("dpkg --purge ticketing; ls /etc/ticketing/tls/node-key.pem /var/lib/ticketing/node.json")
	c.nodes[0].enter(printed(t, uninstallGuide, "Uninstall a node")[1:]...)
	if left := c.nodes[0].run("grep -rls 'PRIVATE KEY' /etc/ticketing /var/lib/ticketing ~ /tmp || true"); left != "" {
		t.Errorf("keys are left after the uninstallation:\n%s", left)
	}
}

// setUp installs three nodes, each with one file that contains the package.
func setUp(t *testing.T) *managed {
	c := &managed{t: t, desk: boot(t, "desk", "10.78.0.20")}
	tool(t, "cp", built(t, "_"+runtime.GOARCH+".deb"), c.desk.root+packageFile)
	c.desk.run("dpkg --install " + packageFile)
	c.desk.run("ticketing generate init " + bundleDir + " --target deb --ca-keys /srv/offline" +
		" --host 10.78.0.21 --host 10.78.0.22 --host 10.78.0.23")
	for i, id := range nodeIDs {
		c.nodes = append(c.nodes, boot(t, "node-"+id, fmt.Sprintf("10.78.0.%d", 21+i)))
		c.install(i, "--program "+packageFile)
	}
	c.desk.run("ticketing apply " + bundleDir)
	return c
}

// install pipes a node's installer into its shell.
func (c *managed) install(i int, flags string) {
	c.t.Helper()
	script, err := c.desk.command("ticketing generate installer " + bundleDir + " " + nodeIDs[i] + " " + flags).Output()
	if err != nil {
		c.t.Fatalf("generate installer: %v", err)
	}
	shell := c.nodes[i].command("sh")
	shell.Stdin = bytes.NewReader(script)
	if out, err := shell.CombinedOutput(); err != nil {
		c.t.Fatalf("install %s: %v\n%s", nodeIDs[i], err, out)
	}
}

// says checks that a command succeeds and prints a text.
func (m *machine) says(line, want string) {
	m.t.Helper()
	if out := m.run(line); !strings.Contains(out, want) {
		m.t.Errorf("%s: want %q, got\n%s", line, want, out)
	}
}

// countStarts prints how often a server has started on a machine.
const countStarts = "journalctl --unit ticketing | grep -c 'serving console'"

func (c *managed) addTeam() {
	c.desk.run("ticketing generate add-client " + bundleDir + " billing --prefix billing/ --apply")
	c.desk.run("cp " + bundleDir + "/clients/billing/client.json /srv/billing.json")
	c.desk.run(asBilling + "run billing/report -- true")
	for _, m := range c.nodes {
		m.says(countStarts, "1\n")
		m.says("ticketing check-config /etc/ticketing/ticketing.toml", "/var/lib/ticketing/")
	}
}

// restartForSetting checks that a node restarts inside its sandbox, and that systemd sees no failure in that.
func (c *managed) restartForSetting() {
	c.desk.run(`printf '[settings.cluster]\nelection_timeout = "700ms"\n' >> ` + bundleDir + "/cluster.toml")
	c.desk.run("ticketing generate render " + bundleDir)
	c.desk.says("ticketing apply "+bundleDir, "cluster.election_timeout")
	for _, m := range c.nodes {
		m.says(countStarts, "2\n")
		m.says("systemctl show --property NRestarts --property SubState ticketing", "NRestarts=0\nSubState=running")
	}
}

// revokeTeam checks that a token stays revoked after each node's package is installed again.
func (c *managed) revokeTeam() {
	c.install(0, "--no-program") // so that the token is also in /etc
	c.desk.run("ticketing generate remove-client " + bundleDir + " billing")
	c.desk.says("ticketing apply "+bundleDir, "billing")
	for _, m := range c.nodes {
		tool(c.t, "cp", c.desk.root+packageFile, m.root+packageFile)
		m.run("dpkg --install " + packageFile + " < /dev/null")
		m.says(countStarts, "3\n")
		testenv.AwaitWithin(c.t, timeout, "a healthy cluster", func() bool { return m.command("ticketing status").Run() == nil })
	}
	c.nodes[0].run("grep -q billing /etc/ticketing/tokens")
	c.desk.says("! "+asBilling+"run other --try -- true", "token")
	c.nodes[0].run("systemctl start ticketing-backup.service") // with the renewed certificate
}

// installAgain checks that a later installation replaces what a node has received.
func (c *managed) installAgain() {
	c.desk.run("ticketing generate add-client " + bundleDir + " late")
	for i := range c.nodes {
		c.install(i, "--no-program")
	}
	asLate := "TICKETING_CLIENT_FILE=" + bundleDir + "/clients/late/client.json ticketing run other -- true"
	testenv.AwaitWithin(c.t, timeout, "the installed token", func() bool { return c.desk.command(asLate).Run() == nil })
	c.desk.run("ticketing apply " + bundleDir + " --dry-run")
}
