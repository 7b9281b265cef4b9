//go:build kubernetes

package kubelet_test

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestNewBundleWorksByItsReadme(t *testing.T) {
	a := newAdmin(t, releaseIn(t, "TODAY"))
	a.step("install", installNewBundle)
	a.step("the manual's jobs run", runManualsJobs)
	a.step("a revocation needs no restart", revokeToken)
	a.step("a holder outlives the leader's pod", deleteLeader)
	a.step("the daily backup can be restored", backUpAndRestore)
}

func installNewBundle(a *admin) {
	a.generate()
	a.must("ticketing generate add-client locks billing")
	a.install()
	a.startClient()

	a.acquire("app", "first")
	a.expectRefusal(isHeld, as("billing", "acquire --lease 30s --try first"))
	a.expect("0\n0\n0", ofPods("{..restartCount}"))
}

func runManualsJobs(a *admin) {
	example, err := filepath.Abs("../../docs/examples/kubernetes-jobs.yaml")
	if err != nil {
		a.t.Fatal(err)
	}
	scripts := map[string]string{"report.sh": "echo reported", "cleanup.sh": "echo cleaned up", "migrate.sh": "date +%s; sleep 10; date +%s"}
	a.makeImages(scripts, "registry.example.com/{report,cleanup,shop}:1.0")
	a.must("%s", a.commandIn(a.must("cat '%s'", example), "create secret"))
	a.must("kubectl apply -f '%s'", example)

	report := a.awaitJob("default", "report")
	if !strings.Contains(report, "reported") {
		a.t.Errorf("the Job didn't run its command:\n%s", report)
	}

	a.must("kubectl rollout status deployment/shop --timeout %v", changeTime)
	migrations := a.must("for pod in $(kubectl get pod -l app=shop -o name); do kubectl logs $pod -c migrate | grep -x '[0-9]*' | xargs; done | sort")
	times := strings.Fields(migrations)
	tookTurns := len(times) == 6 && slices.IsSorted(times)
	if !tookTurns {
		a.t.Errorf("want three migrations, one after the other, got these starts and ends:\n%s", migrations)
	}

	first := a.runCronJob("default", "cleanup", "first")
	second := a.runCronJob("default", "cleanup", "second")
	ranOnce := strings.Contains(first, "cleaned up") && !strings.Contains(second, "cleaned up")
	if !ranOnce {
		a.t.Errorf("want only the first start of the CronJob to run its command, got:\n%s\nand:\n%s", first, second)
	}
	a.must("kubectl delete -f '%s'", example)
}

func revokeToken(a *admin) {
	before := a.must("%s", processes)
	a.acquire("billing", "before")

	a.must("ticketing generate remove-client locks billing")
	a.must("kubectl apply -k locks")
	applied := time.Now()
	a.awaitRefusal("authentication failed", as("billing", "acquire probe --lease 1s")) // only if every node refuses
	a.t.Logf("all nodes refused the token after %v", time.Since(applied).Round(time.Second))

	a.acquire("app", "after")
	a.awaitHealthy()
	a.expect(before, processes)
}

func deleteLeader(a *admin) {
	leader := a.leaderPod()
	uid := "kubectl -n locks get pod " + leader + " -o jsonpath={.metadata.uid}"
	before := a.must("%s", uid)

	a.whileHolding("across-deletion", func() {
		a.must("kubectl -n locks delete pod %s", leader)
		a.acquire("app", "meanwhile")
		a.awaitHealthy()
	})

	if a.must("%s", uid) == before {
		a.t.Errorf("%s is still the same pod", leader)
	}
}

func backUpAndRestore(a *admin) {
	saved := a.acquire("app", "saved")
	a.runCronJob("locks", "locks-backup", "backup")
	unsaved := a.acquire("app", "unsaved")
	a.follow("Back up", "apply -f", "wait -f", "snapshot export", "delete -f")

	const volumes = "kubectl -n locks get pvc data-locks-{0,1,2} -o jsonpath={..volumeName}"
	lost := strings.Fields(a.must(volumes))
	a.follow("Restore", "scale", "delete pvc", "apply -k")
	a.await("Running\nRunning\nRunning", ofPods("{.status.phase}"))
	for _, volume := range strings.Fields(a.must(volumes)) {
		if slices.Contains(lost, volume) {
			a.t.Fatalf("a node still has the volume %s", volume)
		}
	}
	a.await("true\ntrue\ntrue", ofPods("{.status.containerStatuses[0].ready}"))
	a.must("%s", strings.Replace(a.readme("Restore", "snapshot restore"), "FILE", "locks.snapshot", 1))

	a.await(strconv.FormatUint(saved, 10), a.operate("locks show saved --json"))
	a.expectRefusal("grace period", as("app", "acquire --lease 30s --try unsaved"))
	a.awaitHealthy()
	next := a.acquire("app", "unsaved")
	if next <= unsaved {
		a.t.Errorf("the fencing token went from %d to %d", unsaved, next)
	}
	a.expectRefusal("authentication failed", as("billing", "acquire restored --lease 30s"))
}
