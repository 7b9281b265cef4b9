//go:build e2e && unix

package mistakes

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// emptied is a cluster that had a paused job and a backup, and has then started without its data.
type emptied struct {
	*testcluster.Cluster
	backup string
	posts  sync.Map // the bodies that its webhook has received
}

func loseAllData(t *testing.T, o testcluster.Options) *emptied {
	e := &emptied{Cluster: testcluster.New(t, o)}
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		e.posts.Store(string(body), nil)
	}))
	t.Cleanup(receiver.Close)
	for _, n := range e.Nodes {
		putBesideConfig(t, n, revision.ServedFile, nil)
		putBesideConfig(t, n, "url", []byte(receiver.URL))
		n.Set("webhook.url_file", "url")
	}
	e.Start()
	if r := e.Command("run", "invoices", "--once-per", "week", "--", "true"); r.Code != 0 {
		t.Fatal(r.Output)
	}
	operate(t, e.Cluster, e.Nodes[0], "jobs", "pause", "invoices", "--for", "1h", "--reason", "stocktaking")
	dir := t.TempDir()
	operate(t, e.Cluster, e.Nodes[0], "snapshot", "save", dir)
	files, _ := filepath.Glob(filepath.Join(dir, "*day.snapshot"))
	e.backup = files[0]

	awaitMarkers(t, e.Nodes...)
	e.Kill()
	for _, n := range e.Nodes {
		n.EmptyData()
		n.Start()
	}
	return e
}

func (e *emptied) awaitPost(t *testing.T, text string) {
	t.Helper()
	testenv.Await(t, "a post with "+text, func() bool {
		for body := range e.posts.Range {
			if strings.Contains(body.(string), text) {
				return true
			}
		}
		return false
	})
}

// restore runs the command once, and returns its output.
func (e *emptied) restore(t *testing.T, n *testcluster.Node) string {
	t.Helper()
	r := n.Command("snapshot", "restore", e.backup)
	if r.Code != 0 {
		t.Fatal(r.Output)
	}
	awaitResult(t, e.Cluster, n, []string{"jobs", "invoices"}, func(r testcluster.Result) bool { return strings.Contains(r.Output, "stocktaking") })
	awaitResult(t, e.Cluster, n, []string{"status"}, func(r testcluster.Result) bool {
		return strings.Contains(r.Output, "grace period after a restore") && !strings.Contains(r.Output, "job records")
	})
	return r.Output
}

func TestLossIsPostedAndUndoneDuringTheWait(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]testcluster.Options{
		"single": {Single: true}, "one": {Size: 1, TLS: true}, "three": {TLS: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := loseAllData(t, o)
			e.awaitPost(t, "cooldowns are missing")
			awaitInStatus(t, e.Cluster, e.Nodes[0], "ticketing snapshot restore")
			e.restore(t, e.Nodes[0])
		})
	}
}

// Nobody reacts during the wait, which takes its real time. Two clusters share it.
func TestLossOutlastsTheWaitAndDestroysNoBackup(t *testing.T) {
	o := testcluster.Options{TLS: true}
	restored, waived := loseAllData(t, o), loseAllData(t, o)
	t.Parallel() // only now, so that the other tests run during the wait
	good := map[*emptied][]byte{}
	for _, e := range []*emptied{restored, waived} {
		good[e], _ = os.ReadFile(e.backup)
		testenv.AwaitWithin(t, 6*time.Minute, "the end of the wait", func() bool {
			time.Sleep(time.Second)
			return e.Nodes[0].Ready()
		})
		e.awaitPost(t, "are lost")
		grantOf(t, e.Cluster, "later")
		if r := e.Follower().Command("status"); r.Code == 0 || !strings.Contains(r.Output, "are lost") {
			t.Errorf("status: %+v", r)
		}
		operate(t, e.Cluster, e.Nodes[0], "snapshot", "save", filepath.Dir(e.backup))
		if now, _ := os.ReadFile(e.backup); !bytes.Equal(now, good[e]) {
			t.Fatal("the daily backup has replaced the good one")
		}
	}

	if out := restored.restore(t, restored.Follower()); !strings.Contains(out, "replaced-") {
		t.Errorf("the restore doesn't name the saved state: %s", out)
	}
	if answer := restored.Nodes[0].Post("acquire", `{"key": "later"}`); answer.Token != 0 {
		t.Errorf("a second holder: %s", answer.Body)
	}

	operate(t, waived.Cluster, waived.Follower(), "waive-grace-period", "no-lease-is-live")
	operate(t, waived.Cluster, waived.Nodes[0], "status")
	operate(t, waived.Cluster, waived.Nodes[0], "snapshot", "save", waived.backup)
	aside, _ := filepath.Glob(strings.TrimSuffix(waived.backup, ".snapshot") + "-*")
	if kept, _ := os.ReadFile(strings.Join(aside, " ")); !bytes.Equal(kept, good[waived]) {
		t.Errorf("the good backup is not in %q", aside)
	}
}
