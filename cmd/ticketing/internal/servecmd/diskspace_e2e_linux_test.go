//go:build e2e

package servecmd

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const lowSpaceText = " is low on disk space"

// resize changes the size of a smallDisk. Unlike a large file, that takes no memory.
func resize(t *testing.T, disk, size string) {
	t.Helper()
	clitest.NoErrors(t, syscall.Mount("tmpfs", disk, "tmpfs", syscall.MS_REMOUNT, "size="+size))
}

func TestLowDiskSpaceIsAWarningBeforeTheHistoryIsDeleted(t *testing.T) {
	t.Parallel()
	var isNotified atomic.Bool
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		isNotified.Store(strings.Contains(string(body), lowSpaceText))
	}))
	t.Cleanup(receiver.Close)
	disk := smallDisk(t, "1g")
	c := testcluster.New(t, testcluster.Options{Bare: true, Single: true})
	n := c.Nodes[0]
	n.Set("data_dir", filepath.Join(disk, "data"))
	n.Set("webhook.url_file", clitest.WriteFile(t, "url", receiver.URL))
	c.Start()

	for _, step := range []struct {
		size              string
		warns, hasHistory bool
	}{{"1g", false, true}, {"500m", true, true}, {"200m", true, false}, {"1g", false, true}} {
		resize(t, disk, step.size)
		testenv.Await(t, "the notification at "+step.size, func() bool { return isNotified.Load() == step.warns })
		testenv.Await(t, "the history file at "+step.size, func() bool {
			_, err := os.Stat(filepath.Join(disk, "data", ".history"))
			return (err == nil) == step.hasHistory
		})
		strict := n.Command("status", "--strict")
		isShown, fails := strings.Contains(strict.Output, "WARNING: the server"+lowSpaceText), strict.Code != exitcode.OK
		if isShown != step.warns || fails != step.warns {
			t.Errorf("%+v: got %+v", step, strict)
		}
		if r := n.Command("status", "--can-restart"); r.Code != exitcode.OK {
			t.Errorf("%+v forbids a restart: %+v", step, r)
		}
		_, metrics := askHTTP(t, n.AdminURL+"/metrics", "")
		if strings.Contains(metrics, "\nticketing_disk_space_low 1") != step.warns {
			t.Errorf("%+v: ticketing_disk_space_low is wrong", step)
		}
	}
}

func TestLeaderWarnsAboutTheDiskSpaceOfAllNodes(t *testing.T) {
	t.Parallel()
	disk := smallDisk(t, "1g")
	c := testcluster.New(t, testcluster.Options{Bare: true, Flags: testcluster.SlowTimers})
	for _, n := range c.Nodes {
		n.Set("cluster.data_dir", filepath.Join(disk, n.ID))
	}
	c.Start()

	resize(t, disk, "500m")
	for _, n := range c.Nodes {
		testenv.Await(t, "a warning about "+n.ID, func() bool {
			return strings.Contains(c.Leader().Command("status").Output, "WARNING: node "+n.ID+lowSpaceText)
		})
	}
	resize(t, disk, "1g")
	testenv.Await(t, "the end of the warnings", func() bool { return c.Leader().Command("status", "--strict").Code == exitcode.OK })
}
