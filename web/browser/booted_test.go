//go:build appliance

package browser

// These scenes are steps of the tests in deploy/appliance, which run them against appliances in qemu.

import (
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// transferTime limits an upload to an emulated machine, or a download from it.
const transferTime = 10 * time.Minute

// changeTime limits a step on the Settings page. It ends before the whole scene is killed, so that a failure shows the page.
const changeTime = 4 * time.Minute

// booted is a tab with the console of a booted appliance.
type booted struct {
	*tab
	dir      string // for uploads and downloads
	pictures int    // how many it has saved
}

// openBooted signs in at CONSOLE with SECRET. The sign-in page must show a label.
func openBooted(t *testing.T, label string) *booted {
	if os.Getenv("CONSOLE") == "" {
		t.Skip("make appliance-test runs this scene")
	}
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	options := append(browserOptions(needBrowser(t)), chromedp.IgnoreCertErrors,
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 10.0.*"))
	browser, end := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(end)
	ctx, cancel := chromedp.NewContext(browser)
	t.Cleanup(cancel)

	b := &booted{tab: newTab(t, ctx), dir: dir}
	b.expects("/api/v1/session", "502", "503", "WebSocket") // emulated nodes are slow enough to cause elections
	b.reduceMotion()
	b.open(os.Getenv("CONSOLE"))
	b.downloads(dir)
	b.awaitText(label)
	b.picture("sign-in")
	b.fill("input[name=token]", os.Getenv("SECRET"))
	b.click("button[type=submit]")
	b.await("document.querySelector('.frame[data-feed=open]')")
	return b
}

// picture saves the whole page under a path that begins with PICTURES.
func (b *booted) picture(name string) {
	b.t.Helper()
	const asPNG = 100
	var png []byte
	b.do(chromedp.FullScreenshot(&png, asPNG))
	b.pictures++
	save(b.t, fmt.Sprintf("%s%d-%s.png", os.Getenv("PICTURES"), b.pictures, name), png)
}

// confirm gives a reason in the open dialog, and submits it.
func (b *booted) confirm(name string) {
	b.t.Helper()
	b.fill("dialog input[name=reason]", "routine care")
	b.picture(name)
	b.click("dialog button[type=submit]:enabled")
}

func (b *booted) awaitDownload(pattern string) {
	b.t.Helper()
	testenv.AwaitWithin(b.t, transferTime, pattern+" is saved", func() bool {
		found, _ := filepath.Glob(pattern)
		return len(found) > 0
	})
}

// inspect checks the facts about some appliances on the Cluster page, and downloads a support archive.
func (b *booted) inspect(appliances int) {
	b.t.Helper()
	b.to("/cluster")
	const hasFacts = `(row) => /\d\.\d+\.\d.*20\d\d.*\d\s?Gi?B.*in sync/is.test(row.innerText)`
	b.await(fmt.Sprintf("[...document.querySelectorAll('.appliances tbody tr')].filter(%s).length === %d", hasFacts, appliances))
	b.picture("cluster")
	b.button("Support archive…")
	b.confirm("support")
	b.awaitDownload("ticketing-support*.tar.gz")
}

// lengthenTimeouts opens the form again from a link with longer Raft timeouts, for which it has no fields.
// Emulated machines that share a processor often stall for longer than the defaults allow.
func (b *booted) lengthenTimeouts() {
	b.t.Helper()
	b.await("location.hash.includes('spec=')")
	_, encoded, _ := strings.Cut(eval[string](b.tab, "location.hash"), "spec=")
	spec, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil {
		b.t.Fatal(err)
	}
	const settings = `,"settings":{"cluster":{"heartbeat_timeout":"5s","election_timeout":"5s","leader_lease_timeout":"5s"}}}`
	longer := strings.TrimSuffix(string(spec), "}") + settings
	b.to("/")
	b.await("!document.querySelector('[name=target]')")
	b.to("/deploy?spec=" + base64.RawURLEncoding.EncodeToString([]byte(longer)))
	b.awaitText("heartbeat_timeout")
}

func TestBootedTrial(t *testing.T) {
	b := openBooted(t, "Sign-in code")
	b.awaitText("This appliance is a trial.")
	b.awaitText("TICKETING_TOKEN=tkc_")
	b.picture("overview")
	b.click(`.banner.trial a[href="#/deploy"]`)
	b.await("document.querySelector('[name=target]:checked')?.value === 'appliance'")
	b.picture("deploy-empty")
	b.lengthenTimeouts()
	for _, field := range [][2]string{
		{"node[1].address", "10.0.1.12/24"}, {"node[1].hosts", "locks-b"},
		{"node[2].address", "10.0.1.13/24"}, {"node[2].hosts", "locks-c.corp.local"},
		{"gateway", "10.0.1.1"}, {"dns", "10.1.1.1"}, {"search_domains", "corp.local"},
		{"time_servers", "time"}, {"syslog_server", "udp://logs.corp.local"}, {"admin[0].name", "ops"},
		{"node[0].address", "10.0.1.11/24"}, // last, because each complete form costs the emulated machine a preview
	} {
		b.set(field[0], field[1])
	}
	b.await("document.querySelector('.file') && !document.body.innerText.includes('checking')")
	b.picture("deploy-filled")
	b.button("Create bundle…")
	b.confirm("create")
	b.awaitDownload("locks.tar.gz")
	b.awaitText("Bundle created")
	b.picture("created")
	b.press(escape)
	b.inspect(1)
}

func TestBootedCluster(t *testing.T) {
	b := openBooted(t, "Admin token")
	b.await("document.querySelector('main .card') && !document.querySelector('.banner.trial')")
	b.picture("overview")
	b.inspect(3)
}

func TestBootedUpdate(t *testing.T) {
	b := openBooted(t, "Admin token")
	b.to("/cluster")
	b.button("Update appliance…")
	b.do(chromedp.SetUploadFiles("dialog input[type=file]", []string{filepath.Join(b.dir, "rebuild", "update")}, chromedp.ByQuery))
	b.confirm("update")
	b.picture("uploading")
	testenv.AwaitWithin(t, transferTime, "the update is accepted", func() bool {
		return eval[bool](b.tab, "document.body.innerText.includes('is installing the update')")
	})
	b.picture("accepted")
}

func TestBootedAddClient(t *testing.T) {
	b := openBooted(t, "Admin token")
	page := openSettings(b.tab, os.Getenv("SECRET"), changeTime)
	page.addClient(b.dir)
	page.connectReceiver(os.Getenv("DESKTOP"))
	b.picture("settings")
}

func TestBootedRevoke(t *testing.T) {
	b := openBooted(t, "Admin token")
	openSettings(b.tab, os.Getenv("SECRET"), changeTime).revokeWithoutNodeC()
	b.picture("revoked")
}

func TestBootedFinish(t *testing.T) {
	b := openBooted(t, "Admin token")
	page := openSettings(b.tab, os.Getenv("SECRET"), changeTime)
	page.finishOnNodeC()
	page.downloadCopy(b.dir)
	b.picture("finished")
}

func TestBootedRestart(t *testing.T) {
	b := openBooted(t, "Admin token")
	b.expects("ERR_CONNECTION")
	b.to("/cluster")
	b.button("Restart…")
	b.confirm("restart")
	b.awaitText("Restart requested.")
}

func TestBootedFallback(t *testing.T) {
	b := openBooted(t, "Admin token")
	b.to("/cluster")
	b.awaitText("returned to its previous build")
	b.picture("cluster")
}
