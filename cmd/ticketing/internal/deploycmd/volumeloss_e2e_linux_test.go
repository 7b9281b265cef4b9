//go:build e2e

package deploycmd

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/test/secretvolume"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	mayHaveLostData = "has started without records"
	stoppedWaiting  = "unless you have restored a backup, the cluster now runs without any earlier records"
)

// podNames are the host names of the pods of the bundle locks.
var podNames = []string{
	"locks-0.locks-nodes.locks.svc", "locks-1.locks-nodes.locks.svc", "locks-2.locks-nodes.locks.svc",
}

// containers are hosts that each run one node as its container would: with the bundle's files, and without an installer.
type containers struct {
	*hosts
	names []string // of the nodes a, b and so on

	mu    sync.Mutex
	posts string // all that the webhook has received
}

// newContainers makes a bundle with a webhook, and gives the nodes their files.
func newContainers(t *testing.T, target string, names ...string) *containers {
	c := &containers{hosts: newHosts(t, names...), names: names}
	receiver := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.posts += string(body)
	})}
	go receiver.Serve(c.listen(workstation, 8080))
	t.Cleanup(func() { receiver.Close() })

	c.installProgram()
	c.run(fmt.Sprintf(`ticketing generate init locks --target %s --nodes %d --ca-keys ca-keys
		(umask 077; echo http://workstation:8080/ > locks/webhook-url)
		ticketing generate render locks`, target, len(names)))
	for i, name := range names {
		id := string(rune('a' + i))
		c.run(fmt.Sprintf(`scp /usr/local/bin/ticketing root@%[1]s:/usr/local/bin/ticketing
			tar -C locks/nodes/%[2]s -c . | ssh root@%[1]s 'mkdir /etc/ticketing && tar -C /etc/ticketing -x'`, name, id))
		if target == "kubernetes" {
			c.mountCredentials(name, id)
			c.editHostsFile(names[0], name+"\n", name+" locks-"+id+".locks.svc\n") // the node's Service
		}
	}
	return c
}

// mountCredentials gives a pod the Secret by which it knows that it is one.
func (c *containers) mountCredentials(name, id string) {
	keys := map[string][]byte{}
	for _, file := range []string{revision.File, "tokens", "admin-credentials", "ticketing.toml"} {
		data, err := os.ReadFile(filepath.Join(c.dir, "locks/nodes", id, file))
		clitest.NoErrors(c.t, err)
		keys[id+"_"+file] = data
	}
	secretvolume.Write(c.t, c.path(name, "/etc/ticketing-credentials"), keys)
}

// startEmpty starts all nodes on new volumes, with files of some age.
func (c *containers) startEmpty(age time.Duration) {
	for _, name := range c.names {
		c.startOneEmpty(name, age)
	}
}

func (c *containers) startOneEmpty(name string, age time.Duration) {
	c.write(name, "/etc/ticketing/"+revision.MadeFile, time.Now().Add(-age).UTC().Format(time.RFC3339)+"\n")
	c.run("ssh root@" + name + ` 'rm -rf /var/lib/ticketing; mkdir -m 700 /var/lib/ticketing
		` + ownSocket + ` setsid ticketing serve --config /etc/ticketing/ticketing.toml < /dev/null >> /var/log/ticketing.log 2>&1 &
		echo $! > /run/node.pid'`)
}

func (c *containers) kill() {
	for _, name := range c.names {
		c.run("ssh root@" + name + ` 'kill -KILL $(cat /run/node.pid); while ticketing status --alive; do sleep 0.1; done'`)
	}
}

// exec returns a line that runs a command in the first container.
func (c *containers) exec(command string) string {
	return "ssh root@" + c.names[0] + " ticketing " + command
}

// awaitPosts waits until each node has posted a text.
func (c *containers) awaitPosts(text string) {
	c.t.Helper()
	testenv.AwaitNoError(c.t, 2*testenv.Patience, func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		for i := range c.names {
			if !strings.Contains(c.posts, fmt.Sprintf("node %c %s", 'a'+i, text)) {
				return fmt.Errorf("node %c has not posted %q: %s", 'a'+i, text, c.posts)
			}
		}
		return nil
	})
}

func TestContainersThatLoseTheirVolumesNotifyAndTakeABackup(t *testing.T) {
	t.Parallel()
	for target, names := range map[string][]string{
		"kubernetes": podNames,
		"compose":    {"a"},
	} {
		t.Run(target, func(t *testing.T) {
			t.Parallel()
			c := newContainers(t, target, names...)
			c.startEmpty(0)
			c.run(c.exec("run daily --once-per day --wait 60s --client-file $PWD/locks/clients/app/client.json -- true"))
			c.await(c.exec("snapshot save - > locks.snapshot"), "")

			c.kill()
			c.startEmpty(30 * 24 * time.Hour)
			c.awaitPosts(mayHaveLostData)
			c.run(c.exec("snapshot restore - < locks.snapshot"))
			c.await(c.exec("jobs daily"), "succeeded")
			c.awaitPosts("has stopped waiting")
		})
	}
}

// The waiver only shortens the wait, which lasts too long for a test.
func TestALateFirstInstallationOfAContainerEndsHealthy(t *testing.T) {
	t.Parallel()
	c := newContainers(t, "compose", "a")
	c.startEmpty(30 * 24 * time.Hour)
	c.awaitPosts(mayHaveLostData)
	if status := c.await(c.exec("status || true"), "more than a day old"); strings.Contains(status, "are missing") {
		t.Errorf("reports a loss that an admin would have to accept:\n%s", status)
	}
	c.run(c.exec("waive-grace-period no-lease-is-live"))
	c.awaitPosts("has stopped waiting: " + stoppedWaiting)
	c.await(c.exec("status --strict"), "healthy")
}
