//go:build kubernetes

package kubelet_test

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

const (
	// nodePods lists the pods of the nodes, with a template for each.
	nodePods = "kubectl -n locks get pod -l app.kubernetes.io/name=ticketing -o jsonpath='{range .items[*]}%s{\"\\n\"}{end}'"
	// clientImage has the program, as an application's image does.
	clientImage = "localhost/client:1"
	// isHeld is the error of an acquire that a holder prevents.
	isHeld = "another client holds the lock"
)

// ofPods returns a command that prints a JSONPath template for each node's pod.
func ofPods(template string) string { return fmt.Sprintf(nodePods, template) }

// processes prints something else after any node has restarted.
var processes = ofPods("{.metadata.uid} {.status.containerStatuses[0].containerID}")

// slowRaft has longer timeouts than the default, because an emulated node can stall for seconds.
const slowRaft = `
[settings.cluster]
heartbeat_timeout = '4s'
election_timeout = '4s'
leader_lease_timeout = '4s'
`

// generate makes the bundle.
func (a *admin) generate() {
	a.t.Helper()
	a.must("ticketing generate init locks --nodes 3 --target kubernetes")
	a.write("locks/cluster.toml", a.must("cat locks/cluster.toml")+"\n"+slowRaft)
	a.must("ticketing generate render locks")
}

// install starts the bundle by its README.
func (a *admin) install() {
	a.t.Helper()
	a.follow("Install", "setup.yaml", "apply -k")
	a.awaitHealthy()
}

// awaitHealthy waits until three pods are ready, and the cluster says that it is healthy.
func (a *admin) awaitHealthy() {
	a.t.Helper()
	a.await("true\ntrue\ntrue", ofPods("{.metadata.deletionTimestamp}{.status.containerStatuses[0].ready}"))
	status := a.readme("Check the cluster", "status")
	a.await("healthy voters: 3 of 3", "out=$("+status+`); echo "$out"; [[ $out == "healthy: locks are granted"* ]]`)
}

// operate returns an operator's command, which runs "in the same way" as the README's status.
func (a *admin) operate(command string) string {
	a.t.Helper()
	return strings.TrimSuffix(a.readme("Check the cluster", "status"), "status") + command
}

// leaderPod returns the name of the leader's pod.
func (a *admin) leaderPod() string {
	a.t.Helper()
	var list struct {
		Members []struct{ Role, Raft string }
	}
	out := a.must("%s", a.operate("members list --json"))
	err := json.Unmarshal([]byte(out), &list)
	for _, member := range list.Members {
		if member.Role == "leader" {
			pod, _, _ := strings.Cut(member.Raft, ".")
			return pod
		}
	}
	a.t.Fatalf("found no leader: %v\n%s", err, out)
	return ""
}

// makeImages gives the node images with a shell, the admin's program, and scripts for /opt.
func (a *admin) makeImages(scripts map[string]string, names ...string) {
	a.t.Helper()
	a.must("rm -rf image && mkdir -p image/opt && install -D bin/ticketing image/usr/bin/ticketing")
	for name, script := range scripts {
		a.write("image/opt/"+name, "#!/bin/sh\n"+script+"\n")
	}
	a.must("chmod -R 755 image && tar -c image | guest 'cd $(mktemp -d) && tar -x && make-image image %s'", strings.Join(names, " "))
}

// clientScripts are in the client's image, because containerd can drop the input of "kubectl exec" (its issue 12734).
var clientScripts = map[string]string{
	"hold": `export TICKETING_CLIENT_FILE=/clients/app/client.json
echo "asking for $1"
ticketing run "$1" -- sh -c "echo started; until [ -e /$1.end ]; do sleep 3; done"
echo exit code $?`,
	"post": `head -c $CONTENT_LENGTH >> /posts
printf 'Content-Type: text/plain\r\n\r\nok'`,
}

// startClient starts the pod "client" in another namespace than the nodes. It has the file of each client of the bundle.
func (a *admin) startClient() {
	a.t.Helper()
	a.makeImages(clientScripts, clientImage)
	a.must("kubectl label namespace default ticketing-client=true --overwrite")
	a.must("kubectl run client --image %s && kubectl wait pod/client --for condition=Ready --timeout %v", clientImage, changeTime)
	a.copyClientFiles()
}

func (a *admin) copyClientFiles() {
	a.t.Helper()
	a.must("tar -C locks -c clients | kubectl exec -i client -- tar -x")
}

// as returns a command that runs the program in the pod "client", as a client of the bundle.
func as(client, command string) string {
	return fmt.Sprintf("kubectl exec client -- env TICKETING_CLIENT_FILE=/clients/%s/client.json ticketing %s", client, command)
}

// acquire acquires a lock for the longest lease, and returns its fencing token.
func (a *admin) acquire(client, key string) uint64 {
	a.t.Helper()
	token, err := strconv.ParseUint(a.must("%s", as(client, "acquire --lease 250s --wait 255s "+key)), 10, 64)
	if err != nil {
		a.t.Fatal(err)
	}
	return token
}

// whileHolding calls disturb while a command runs under a lock. The command must keep its lock, and succeed.
func (a *admin) whileHolding(key string, disturb func()) {
	a.t.Helper()
	a.must("kubectl exec client -- sh -c '/opt/hold %s > /%[1]s.log 2>&1 < /dev/null &'", key)
	log := "kubectl exec client -- cat /" + key + ".log"
	a.await("started", log)

	disturb()

	a.expectRefusal(isHeld, as("app", "acquire --lease 30s --try "+key))
	a.must("kubectl exec client -- touch /%s.end", key)
	a.await("exit code", log)
	out := a.must("%s", log)
	if !strings.HasSuffix(out, "exit code 0") {
		a.t.Fatalf("the command didn't keep its lock:\n%s", out)
	}
}

// runCronJob starts a job of a CronJob now, and returns its log after it has succeeded at the first attempt.
func (a *admin) runCronJob(namespace, cronJob, job string) string {
	a.t.Helper()
	a.must("kubectl -n %s create job %s --from cronjob/%s", namespace, job, cronJob)
	return a.awaitJob(namespace, job)
}

// awaitJob returns the log of a job after it has succeeded at the first attempt.
func (a *admin) awaitJob(namespace, job string) string {
	a.t.Helper()
	a.must("kubectl -n %s wait job/%s --for condition=Complete --timeout %v", namespace, job, changeTime)
	a.expect("0", fmt.Sprintf("kubectl -n %s get pod -l job-name=%s -o jsonpath={..restartCount}", namespace, job))
	return a.must("kubectl -n %s logs job/%s", namespace, job)
}
