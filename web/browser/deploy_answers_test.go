package browser

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const secretWebhook = "https://hooks.example.com/hunter2"

// sameAnswers are the answers about a cluster, as flags of "generate init" and as changes to the form.
var sameAnswers = []struct {
	name, flags string
	fill        func(w *tab)
}{
	{"only the hosts", "--target systemd --host a.example.com --host b.example.com --host c.example.com", func(w *tab) {
		w.enterHosts(3)
	}},
	{"three local processes", "", func(w *tab) {
		w.set("target", "")
		w.set("client", "")
	}},
	{"no TLS", "--tls off --nodes 1", func(w *tab) {
		w.set("target", "")
		w.button("1 node")
		w.set("client_tls.mode", "off")
	}},
	{"five containers", "--target compose --nodes 5", func(w *tab) {
		w.set("target", "compose")
		w.button("5 nodes")
	}},
	{"one container for other machines", "--target compose --host a.example.com", func(w *tab) {
		w.set("target", "compose")
		w.button("1 node")
		w.enterHosts(1)
	}},
	{"pods without HTTP", "--target kubernetes --http=false", func(w *tab) {
		w.set("target", "kubernetes")
		w.unfold()
		w.click(`[name="http"]:checked`)
	}},
	{"an appliance", "--target appliance --console-changes --host locks1,10.0.0.11/24 " +
		"--gateway 10.0.0.1 --dns 10.0.0.2 --search-domain corp.local", func(w *tab) {
		w.set("target", "appliance")
		w.button("1 node")
		w.set("node[0].hosts", "locks1")
		w.awaitText("DHCP reservation for locks1")
		w.set("node[0].address", "10.0.0.11/24")
		w.set("gateway", "10.0.1.1")
		w.awaitText("outside the subnet")
		w.set("gateway", "10.0.0.1")
		w.set("dns", "10.0.0.2")
		w.set("search_domains", "corp.local")
	}},
	{"a webhook", "--target deb --host a.example.com --client web --client batch --webhook-url-file -", func(w *tab) {
		w.set("target", "deb")
		w.button("1 node")
		w.enterHosts(1)
		w.set("client", "web, batch")
		w.set("webhook_url", "hunter2")
		w.awaitText("Invalid URL")
		w.set("webhook_url", secretWebhook)
	}},
}

// settingsOf returns a line for each file of a bundle. Only the files without random keys and tokens have their content.
func settingsOf(t *testing.T, bundle string) (files []string) {
	t.Helper()
	compared := []string{"cluster.toml", "ticketing.toml", "compose.yaml", "webhook-url"}
	err := fs.WalkDir(os.DirFS(bundle), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		var content []byte
		if slices.Contains(compared, entry.Name()) {
			content, err = os.ReadFile(filepath.Join(bundle, name))
		}
		files = append(files, name+"\n"+string(content))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestFormAndCommandCreateTheSameSettings(t *testing.T) {
	t.Parallel()
	page, url := startPage(t)
	w := openTab(t)
	w.open(url)
	for _, answers := range sameAnswers {
		t.Run(answers.name, func(t *testing.T) {
			w.t = t
			ofCommand := filepath.Join(t.TempDir(), "locks")
			command := exec.Command(testenv.Program(t), append([]string{"generate", "init", ofCommand}, strings.Fields(answers.flags)...)...)
			command.Stdin = strings.NewReader(secretWebhook)
			if out, err := command.CombinedOutput(); err != nil {
				t.Fatalf("generate init: %v\n%s", err, out)
			}

			dir := t.TempDir()
			w.startOver()
			w.downloads(dir)
			answers.fill(w)
			w.button("Create bundle")
			testenv.Run(t, dir, nil, "tar", "-xzf", saved(t, filepath.Join(dir, "locks.tar.gz")))
			w.button("Close")

			got, want := settingsOf(t, filepath.Join(dir, "locks")), settingsOf(t, ofCommand)
			for _, file := range slices.Concat(got, want) {
				if inPage := slices.Contains(got, file); inPage != slices.Contains(want, file) {
					t.Errorf("only in one bundle (that of the page: %v): %s", inPage, file)
				}
			}
		})
	}

	w.t = t
	link := eval[string](w, `atob(location.hash.split('spec=')[1].replaceAll('-', '+').replaceAll('_', '/'))`)
	if shown := link + w.text() + printed(page); strings.Contains(shown, "hunter2") {
		t.Errorf("the link, the page or the server's output contains the webhook's URL:\n%s", shown)
	}
}
