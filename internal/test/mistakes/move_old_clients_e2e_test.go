//go:build e2e && unix

package mistakes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const movingSpec = `name = "locks"
http = true
client = [{name = "app"}]
admin = [{name = "admin", role = "admin"}]
node = [{id = "a", hosts = ["127.0.0.1"], data_dir = %q, client_port = %d, raft_port = %d, admin_port = %d, http_port = %d}]
`

// pythonWorker acquires a lock again and again, and survives all errors.
const pythonWorker = `
import os, time, ticketing_locks
locks = ticketing_locks.Locks()
while True:
    try:
        with locks.hold(f"worker-{os.getpid()}", wait=2, lease=5):
            print("granted")
    except ticketing_locks.Error:
        pass
    time.sleep(0.2)
`

// Clients of 0.5.0 refuse the identity that protects those of 0.6.0 (core/replica/DESIGN.md, "New addresses").
func TestAMoveWarnsBeforehandThatOldProgramsNeedARestart(t *testing.T) {
	t.Parallel()
	const warning = "older than 0.6.0"
	oldCommand := released.Program(t, released.V0_5)
	n := testcluster.NewServer(t, testenv.Program(t))
	bundle := filepath.Join(n.Dir, "locks")
	n.Flags, n.Config = nil, filepath.Join(bundle, "nodes/a/ticketing.toml")

	start := func(env []string, line ...string) *testcluster.Process {
		cmd := exec.Command(line[0], line[1:]...)
		cmd.Env = append(env, "HOME="+n.Dir, "PATH="+os.Getenv("PATH"), "TICKETING_CLIENT_FILE="+n.Dir+"/client.json")
		return testcluster.Run(t, cmd)
	}
	renderNewPorts := func(dir string) (log string) {
		file := filepath.Join(dir, "cluster.toml")
		spec := fmt.Appendf(nil, movingSpec, n.Dir+"/data", testenv.FreePort(t), testenv.FreePort(t), testenv.FreePort(t), testenv.FreePort(t))
		err := os.WriteFile(file, spec, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		render := start(nil, n.Program, "generate", "render", file)
		if render.Wait() != 0 {
			t.Fatal(render.Log())
		}
		return render.Log()
	}
	installClientFile := func() {
		testenv.Run(t, n.Dir, nil, "sh", "-c", "cp locks/clients/app/client.json new && mv new client.json")
	}
	startWorker := func(version string) *testcluster.Process {
		env := []string{"PYTHONPATH=" + released.Source(t, version) + "/clients/python/src"}
		worker := start(env, need.Tool(t, "python3"), "-Buc", pythonWorker)
		worker.AwaitStdout("granted")
		return worker
	}
	startOldJob := func(key string) *testcluster.Process {
		job := start(nil, oldCommand, "run", key, "--wait", "60s", "--lease", "250s", "--", "sh", "-c", "echo granted; exec sleep 600")
		job.AwaitStdout("granted")
		return job
	}

	renderNewPorts(n.Dir)
	installClientFile()
	n.Start()
	newWorker, oldWorker, oldJob := startWorker(released.V0_6), startWorker(released.V0_5), startOldJob("before")
	log := renderNewPorts(bundle)
	if !strings.Contains(log, warning) {
		t.Errorf("no warning before the move:\n%s", log)
	}

	n.Stop()
	n.Start()
	n.AwaitLog(warning)
	moved := []string{"TICKETING_CLIENT_FILE=" + bundle + "/clients/app/client.json"}
	testenv.Run(t, n.Dir, moved, n.Program, "acquire", "serves", "--wait", "60s")
	before := newWorker.Stdout()
	installClientFile()
	testenv.Await(t, "0.6.0 to follow the move", func() bool { return newWorker.Stdout() != before })

	t.Log("the warning is true, and a restart is enough")
	for _, old := range []*testcluster.Process{oldWorker, oldJob} {
		old.AwaitLog("stays with its cluster")
	}
	startWorker(released.V0_5)
	startOldJob("after")
}
