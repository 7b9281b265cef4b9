//go:build kubernetes

package kubelet_test

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// probeTime is enough for several readiness probes, and for the disruption budget to count their result.
const probeTime = 30 * time.Second

// claims prints the name, the storage class and the UID of each node's claim.
const claims = "kubectl -n locks get pvc data-locks-{0,1,2} --no-headers -o custom-columns=:.metadata.name,:.spec.storageClassName,:.metadata.uid"

func TestEditedBundleOfTheLastReleaseGetsEveryChange(t *testing.T) {
	old, today := releaseIn(t, "RELEASED"), releaseIn(t, "TODAY")
	a := newAdmin(t, old)
	a.step("install", installEditedBundle)
	a.step("a new image and a webhook arrive", func(a *admin) { upgrade(a, old, today) })
	a.step("a node is replaced", replaceNode)
}

func installEditedBundle(a *admin) {
	a.generate()
	a.edit("locks/kustomization.yaml", "\nresources:", "\nlabels: [{pairs: {team: storage}}]\nresources:")
	a.edit("locks/kustomization.yaml", "\npatches:", `
patches:
  - target: {kind: StatefulSet, name: locks}
    patch: |-
      - {op: add, path: /spec/volumeClaimTemplates/0/spec/storageClassName, value: fast}`)

	a.install()
	a.startClient()
	a.expectEdits()
}

// expectEdits checks the label and the storage class in the cluster.
func (a *admin) expectEdits() {
	a.t.Helper()
	a.expect("storage fast", "kubectl -n locks get statefulset locks -o jsonpath='{.metadata.labels.team} {..storageClassName}'")
	a.expect("fast fast fast", "kubectl -n locks get pvc data-locks-{0,1,2} -o jsonpath={..storageClassName}")
}

func upgrade(a *admin, old, today release) {
	before := a.must(claims)
	a.startReceiver()
	a.follow("Back up", "snapshot save -")

	a.use(today)
	a.must("ticketing generate render locks")
	a.write("locks/webhook-url", "http://receiver.default.svc:8080/cgi-bin/post\n")
	a.edit("locks/cluster.toml", old.image, today.image)
	a.must("ticketing generate render locks && ticketing generate verify locks")
	a.whileHolding("across-upgrade", func() { a.follow("Upgrade and roll back", "restart.sh") })
	a.awaitHealthy()

	a.expect(strings.TrimSpace(strings.Repeat(today.image+" 0\n", 3)), ofPods("{.status.containerStatuses[0].image} {..restartCount}"))
	for _, pod := range []string{"locks-0", "locks-1", "locks-2"} {
		a.expectWebhook(pod)
	}
	a.expectEdits()
	a.expect(before, claims)
}

// startReceiver starts a web server that appends each post to a file.
func (a *admin) startReceiver() {
	a.t.Helper()
	a.must("kubectl exec client -- sh -c 'mkdir /cgi-bin && cp /opt/post /cgi-bin && httpd -p 8080'")
	a.must("kubectl expose pod client --name receiver --port 8080")
}

// expectWebhook checks that a pod's test message reaches the receiver.
func (a *admin) expectWebhook(pod string) {
	a.t.Helper()
	a.must("kubectl exec client -- rm -f /posts")
	a.must("kubectl -n locks exec %s -- ticketing webhook test", pod)
	a.must("kubectl exec client -- grep -i test /posts")
}

func replaceNode(a *admin) {
	before := strings.Split(a.must(claims), "\n")
	steps := a.must("ticketing generate add-node locks --id d --replace b")

	a.whileHolding("across-replacement", func() {
		for _, words := range []string{"members remove", "apply -k", "pvc/data-locks-1"} {
			a.must("%s", a.commandIn(steps, words))
		}
		a.copyClientFiles()
		a.await("waiting to be added", "kubectl -n locks logs locks-1")
		a.must("%s", a.commandIn(steps, "members add"))
		a.await("no vote yet", a.operate("status")+" || true")

		time.Sleep(probeTime)
		a.expectRefusal("disruption budget", evict("locks-0", ""))
		a.expectRefusal("disruption budget", evict("locks-2", ""))

		a.must("%s", a.commandIn(steps, "members promote"))
		a.awaitHealthy()
		a.await("Success", evict("locks-0", "?dryRun=All"))
		a.must("%s", a.commandIn(steps, "restart.sh"))
	})

	a.awaitHealthy()
	a.expect("a c d", a.operate("members list --json")+` | grep -o '"id":"."' | cut -d '"' -f 4 | sort | xargs`)
	a.expect("storage", "kubectl -n locks get service locks-d -o jsonpath={.metadata.labels.team}")
	a.expectWebhook("locks-1")
	a.expectEdits()
	after := strings.Split(a.must(claims), "\n")
	isOnlyOneNew := after[0] == before[0] && after[1] != before[1] && after[2] == before[2]
	if !isOnlyOneNew {
		a.t.Errorf("want a new claim for locks-1 only, but %q became %q", before, after)
	}
}

// evict returns a command that asks for the eviction of a pod, as "kubectl drain" does.
func evict(pod, query string) string {
	body := fmt.Sprintf(`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %q}}`, pod)
	return fmt.Sprintf("kubectl create --raw '/api/v1/namespaces/locks/pods/%s/eviction%s' -f - <<< '%s'", pod, query, body)
}
