package browser

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// setField is a JavaScript function that opens a field's section and replaces its value, or chooses a radio button.
const setField = `((name, value) => {
	const [field, ...others] = document.getElementsByName(name);
	if (field.type === 'radio') return [field, ...others].find((f) => f.value === value).click();
	field.closest('details')?.setAttribute('open', '');
	field.value = value;
	for (const type of ['input', 'change']) field.dispatchEvent(new Event(type, {bubbles: true}));
})`

// set replaces the value of a field.
func (b *tab) set(name, text string) {
	b.t.Helper()
	b.await(fieldNamed(name))
	b.do(evaluate(setField + "(" + js(name) + ", " + js(text) + ")"))
}

// unfold opens all sections of the page Deploy.
func (b *tab) unfold() {
	b.t.Helper()
	b.await("document.querySelector('.deploy')")
	b.do(evaluate("document.querySelectorAll('.deploy .section').forEach((s) => { s.open = true; })"))
}

// enterHosts gives the first nodes the hosts a.example.com, b.example.com and so on.
func (b *tab) enterHosts(nodes int) {
	b.t.Helper()
	for i := range nodes {
		b.set(fmt.Sprintf("node[%d].hosts", i), fmt.Sprintf("%c.example.com", 'a'+i))
	}
}

// downloads makes the browser save files in dir without asking.
func (b *tab) downloads(dir string) {
	b.t.Helper()
	b.do(cdpbrowser.SetDownloadBehavior(cdpbrowser.SetDownloadBehaviorBehaviorAllow).WithDownloadPath(dir).WithEventsEnabled(true))
}

// saved waits until the browser has saved a file.
func saved(t *testing.T, name string) string {
	t.Helper()
	testenv.Await(t, name+" is saved", func() bool {
		info, err := os.Stat(name)
		return err == nil && info.Size() > 0
	})
	return name
}

// startPage starts "ticketing generate --web".
func startPage(t *testing.T) (page *testcluster.Process, url string) {
	t.Helper()
	needBrowser(t) // skip before the program is built
	page = testcluster.Run(t, exec.Command(testenv.Program(t), "generate", "--web", "--listen", "127.0.0.1:0"))
	return page, awaitPrinted(t, page, `http://\S+/`)
}

// The form creates a valid bundle, and its cluster grants locks.
func TestFormCreatesWorkingCluster(t *testing.T) {
	t.Parallel()
	page, url := startPage(t)
	w := openTab(t)
	dir := t.TempDir()
	w.open(url)
	w.downloads(dir)
	w.await("document.querySelectorAll('.file').length > 50")
	w.set("name", "Shop!")
	w.awaitText("Invalid name")
	w.await("document.querySelector('.deploy .primary').disabled")
	w.set("name", "shop")
	w.set("target", "")
	var addrs []string
	for i := range 3 {
		w.set(fmt.Sprintf("node[%d].hosts", i), "127.0.0.1")
		ports := map[string]int{}
		for _, field := range []string{"client_port", "raft_port", "admin_port", "http_port"} {
			ports[field] = testenv.FreePort(t)
			w.set(fmt.Sprintf("node[%d].%s", i, field), fmt.Sprint(ports[field]))
		}
		addrs = append(addrs, fmt.Sprint("127.0.0.1:", ports["client_port"]))
		w.set(fmt.Sprintf("node[%d].data_dir", i), "data")
	}
	w.do(evaluate(`document.querySelector('[name="client_tls.client_certificates"]').click()`))
	w.awaitText("All nodes are on one machine")
	w.await("document.querySelector('.file')")
	w.unfold()
	for _, th := range themesToCheck(themes...) {
		w.setTheme(th)
		w.await("document.querySelectorAll('.file').length > 40")
		w.wide(t)
		w.keepScreenshot("generate-" + th.name)
		w.accessible(t, loadAxe(t), th)
	}
	w.setTheme(themes[0])
	w.await(`document.querySelector('[name="node[2].data_dir"]').value === 'data' && !document.body.innerText.includes('checking')`)
	if text := w.text(); strings.Contains(text, "PRIVATE KEY") && !strings.Contains(text, "(not shown)") {
		t.Error("the preview contains a private key")
	}
	w.button("Create bundle")
	w.awaitText("Your browser saves")
	bundle := filepath.Join(dir, "shop")
	archive := saved(t, filepath.Join(dir, "shop.tar.gz"))
	if out, err := exec.Command("tar", "-xzf", archive, "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("unpack: %v\n%s", err, out)
	}
	if out, err := exec.Command(testenv.Program(t), "generate", "verify", bundle).CombinedOutput(); err != nil || !strings.Contains(string(out), "is valid") {
		t.Fatalf("verify: %v\n%s", err, out)
	}
	onlyTheOwnerReads(t, bundle)
	if strings.Contains(printed(page), "tkc_") {
		t.Error("the server's output contains a token")
	}
	startAndLock(t, bundle, addrs)
}

func onlyTheOwnerReads(t *testing.T, dir string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		secret := strings.HasSuffix(name, "-key.pem") || strings.HasSuffix(name, "token") || strings.HasSuffix(name, "tokens")
		if err == nil && secret && info.Mode().Perm() != 0o600 {
			t.Errorf("%s: got mode %v, want 0600", name, info.Mode())
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// startAndLock starts the nodes of a bundle and acquires a lock with the files of its client.
func startAndLock(t *testing.T, bundle string, addrs []string) {
	t.Helper()
	for _, id := range []string{"a", "b", "c"} {
		n := testcluster.NewServer(t, testenv.Program(t))
		n.ID, n.Config, n.Flags = id, filepath.Join(bundle, "nodes", id, "ticketing.toml"), nil
		n.Start()
	}
	folder := filepath.Join(bundle, "clients", "app")
	b, err := client.New(client.Config{
		Addrs: addrs, TokenFile: filepath.Join(folder, "token"),
		TLS: client.TLS{Mode: client.TLSCA, CAFile: filepath.Join(folder, "ca.pem"), CertFile: filepath.Join(folder, "client.pem"), KeyFile: filepath.Join(folder, "client-key.pem")},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	acquire(t, b, "order-42", 30*time.Second)
}

// The address contains the values of the form, so that users can share them as a link.
func TestLinkFillsInTheForm(t *testing.T) {
	t.Parallel()
	_, url := startPage(t)
	w := openTab(t)
	w.open(url)
	w.set("name", "from-a-link")
	w.set("client", "web, batch")
	w.set("otlp_endpoint", "http://collector.example")
	w.await("location.hash.length > 50")
	w.await(storedForm + ".split('collector.example').length === 3")
	link := eval[string](w, "location.href")
	other := openTab(t)
	other.open(link)
	other.await(`document.querySelector('[name="name"]').value === 'from-a-link' && document.querySelector('[name="client"]').value === 'web, batch'`)
	other.await(fieldNamed("otlp_endpoint") + ".checkVisibility() && !" + fieldNamed("outbound.proxy") + ".checkVisibility()")
	other.awaitText("A link filled in this form")
	other.click(".from-link summary")
	other.awaitText("OTLP collector for traces: http://collector.example")
	broken := openTab(t)
	broken.open(url + "#/deploy?spec=%21%21")
	broken.awaitText("The link is invalid")
	broken.await("document.querySelectorAll('.file').length > 50")
}

// In the console of a server, only admins can create a bundle. The audit log has their reason.
func TestConsoleCreatesBundleForAdmins(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	w := openTab(t)
	dir := t.TempDir()
	w.signIn(s, tokens["admin"])
	w.downloads(dir)
	w.to("/deploy")
	w.await("document.querySelectorAll('.file').length > 50")
	w.enterHosts(3)
	w.button("Create bundle…")
	w.fill(`dialog input[name="reason"]`, "a cluster for the shop")
	w.button("Create bundle")
	w.awaitText("Your browser saves")
	saved(t, filepath.Join(dir, "locks.tar.gz"))
	w.button("Close")
	w.to("/audit")
	w.awaitText("a cluster for the shop")
	viewer := openTab(t)
	viewer.signIn(s, tokens["viewer"])
	viewer.to("/deploy")
	viewer.awaitText("Only users with the admin role can create keys and tokens")
	viewer.expects("403")
	if status := awaitPromise(viewer, fetchInSession+`('/api/v1/deploy/bundle', {method: 'POST', headers: {'Content-Type': 'application/json'}, body: '{"spec":{"name":"x"},"reason":"y"}'}).then((r) => r.status)`); status != 403 {
		t.Errorf("bundle for a viewer: got status %d, want 403", status)
	}
}
