//go:build e2e && linux

package recipetest

import (
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const pythonRecipes = "clients/python/recipes/"

func init() {
	register(recipe{
		name: "apscheduler", language: "python", heading: "APScheduler",
		sources: []string{pythonRecipes + "with_apscheduler.py"},
		prepare: func(t *testing.T) program { return pythonProgram(t, "with_apscheduler.py") },
	})
	register(recipe{
		name: "rq", language: "python", heading: "RQ",
		sources: []string{pythonRecipes + "rq_jobs.py", pythonRecipes + "with_rq.py"},
		prepare: func(t *testing.T) program { return pythonProgram(t, "with_rq.py", "REDIS_URL="+startRedis(t)) },
	})
}

func pythonProgram(t *testing.T, file string, env ...string) program {
	bin := testenv.Venv(t, strings.Fields(read(t, "clients/python/integration/requirements.txt"))...)
	root := testenv.Root(t)
	return program{
		command: []string{bin + "/python", filepath.Join(root, pythonRecipes, file)},
		env:     append(env, "PYTHONPATH="+root+"/clients/python/src"),
	}
}

func startRedis(t *testing.T) (url string) {
	address := testenv.FreeAddr(t)
	host, port, _ := net.SplitHostPort(address) // the address is valid
	command := exec.Command(need.Tool(t, "redis-server"), "--bind", host, "--port", port, "--save", "")
	command.Dir = t.TempDir()
	testcluster.Run(t, command).AwaitStdout("Ready to accept connections")
	return "redis://" + address
}
