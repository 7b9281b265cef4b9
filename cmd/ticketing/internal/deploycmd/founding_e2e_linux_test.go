//go:build e2e

package deploycmd

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/lock"
)

func TestPodsThatStartOneAfterAnotherFoundOneCluster(t *testing.T) {
	t.Parallel()
	c := newContainers(t, "kubernetes", podNames...)
	status := c.exec("status || true")
	acquire := c.exec("acquire job --lease 250s --client-file $PWD/locks/clients/app/client.json")

	c.startOneEmpty(podNames[0], 0)
	c.await(status, "cluster not started yet: b: ")
	c.startOneEmpty(podNames[1], 0)
	wantParts(t, c.await(status, "cluster not started yet: c: "), "no locks are granted", "when all its members run")
	if out, err := c.try(acquire + " --wait 3s"); err == nil {
		t.Fatalf("two of three founders have granted a lock: %s", out)
	}

	c.startOneEmpty(podNames[2], 0)
	c.run(acquire + " --wait 60s")
	identities := map[lock.Identity]bool{}
	for _, name := range podNames {
		read := "ssh root@" + name + " cat /var/lib/ticketing/"
		c.await(read+".level", fmt.Sprintln(lock.Level))
		var note struct{ Lineage lock.Identity }
		clitest.NoErrors(t, json.Unmarshal([]byte(c.await(read+"node.json", `"lineage"`)), &note))
		identities[note.Lineage] = true
	}
	if len(identities) != 1 || identities[lock.Identity{}] {
		t.Errorf("got the identities %v, want one", identities)
	}
}
