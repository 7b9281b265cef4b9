package browser

import (
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/ticketing-io/ticketing/deploy/bundle/volume"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// refuseAsOlder answers like a node with a newer revision. The test's nodes don't come from a bundle.
const refuseAsOlder = `{
	const send = fetch, error = {code: 'rejected', message: 'outdated', hint: '', undoes: 'The old client token <app> becomes valid.'};
	const isRefused = (url) => url.includes('configure-appliance') && !url.includes('refuse_older=0');
	window.fetch = async (url, init) => isRefused(String(url)) ? Response.json({error}, {status: 409}) : send(url, init);
	true;
}`

// The test stands in for the appliance's configuration service. The node has no leader.
func TestManageAnAppliance(t *testing.T) {
	t.Parallel()
	packed, err := volume.Pack(map[string][]byte{"tls/node-key.pem": []byte("key")})
	if err != nil {
		t.Fatal(err)
	}
	root, image := t.TempDir(), string(packed)
	for name, content := range map[string]string{
		"run/appliance.iso": image, "run/cluster.toml": "name", "var/lib/ticketing-update/keep": "", "var/lib/ticketing-backup/friday.snapshot": "locks",
		"ticketing-build": "0.7.0.20270315120000\n", "run/ticketing/keep": "",
	} {
		os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o700)
		if err := os.WriteFile(filepath.Join(root, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	ln, err := net.Listen("unix", root+"/run/appliance-configure")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	go func() {
		for _, outcome := range []string{`{"Error":"the file is for node n2, but this is node n1"}`, `{"Stored":true,"Changed":["tokens"]}`} {
			if conn, err := ln.Accept(); err == nil {
				if got, _ := io.ReadAll(conn); string(got) == image {
					io.WriteString(conn, outcome)
				}
				conn.Close()
			}
		}
	}()
	c := newCluster(t)
	for _, n := range c.Nodes {
		n.Variables = []string{"DESTDIR=" + root}
	}
	c.start()
	b := openTab(t)
	b.expects("409", "502", "503", "WebSocket")
	b.signIn(c.Nodes[0], c.tokens["admin"])
	b.to("/deploy")
	b.await(`document.querySelector('[name=target]:checked')?.value === 'appliance' && !document.querySelector('[name$=_port]')`)
	b.await(`document.querySelector('[name=console_changes]').checked`)
	b.awaitText("Your current cluster won’t change.")
	b.to("/cluster")
	b.awaitText("Appliance of node n1")
	b.awaitText("friday")
	b.await(`document.querySelectorAll('.appliances tbody tr').length === 3`)
	b.awaitText("Mar 2027")
	b.accessible(t, loadAxe(t), themes[0])
	c.Nodes[1].Kill()
	c.Nodes[2].Kill()

	b.button("Configure appliance…")
	b.fill("dialog input[name=reason]", "yearly renewal")
	for _, step := range [][2]string{{"cluster.toml", "Nothing was sent"}, {"appliance.iso", "is for node n2"}} {
		b.do(chromedp.SetUploadFiles("dialog input[type=file]", []string{root + "/run/" + step[0]}, chromedp.ByQuery))
		b.click("dialog button[type=submit]:enabled")
		b.awaitText(step[1])
	}
	b.do(evaluate(refuseAsOlder))
	b.click("dialog button[type=submit]:enabled")
	b.awaitText("The old client token <app> becomes valid.")
	b.await(`document.querySelector('dialog button[type=submit]').disabled`)
	b.click("dialog input[name=undo]")
	b.click("dialog button[type=submit]:enabled")
	b.awaitText("Configuration applied.")

	b.downloads(root)
	b.button("Download…")
	b.fill("dialog input[name=reason]", "off-site copy")
	b.click("dialog button[type=submit]:enabled")
	testenv.Await(t, "the backup is downloaded", func() bool {
		found, _ := filepath.Glob(root + "/locks-*.snapshot")
		data, _ := os.ReadFile(strings.Join(found, ""))
		return string(data) == "locks"
	})
	b.awaitText("The state of node n2 is unknown")

	b.await("!document.querySelector('dialog')")
	b.button("Restart…")
	b.fill("dialog input[name=reason]", "larger disk")
	b.click("dialog button[type=submit]:enabled")
	b.awaitText("Node n1 is waiting for its turn to restart.")
}

func TestATrialShowsItsClientTokenAndLeadsToTheDeployPage(t *testing.T) {
	t.Parallel()
	needBrowser(t)
	root := t.TempDir()
	if err := os.MkdirAll(root+"/var/lib/ticketing-update", 0o700); err != nil {
		t.Fatal(err)
	}
	setup := exec.Command(testenv.Program(t), "on-appliance", "setup", root+"/etc/ticketing")
	if out, err := setup.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	line, err := os.ReadFile(root + "/etc/ticketing/tokens")
	if err != nil {
		t.Fatal(err)
	}
	file, tokens := makeCredentials(t)
	s := testcluster.NewServer(t, testenv.Program(t), "--admin-credentials-file", file)
	s.Variables = []string{"DESTDIR=" + root}
	s.Start()
	s.AwaitReady()

	b := openTab(t)
	b.signIn(s, tokens["admin"])
	b.awaitText("This appliance is a trial.")
	b.awaitText("TICKETING_TOKEN=" + strings.Fields(string(line))[1] + " ticketing run")
	b.accessible(t, loadAxe(t), themes[0])
	b.do(evaluate(`document.querySelector('.banner.trial a').click()`))
	b.await(`document.querySelector('[name=target]:checked')?.value === 'appliance'`)
}
