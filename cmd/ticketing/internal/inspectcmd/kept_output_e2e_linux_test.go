//go:build e2e

package inspectcmd

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// keptSecret is what the job prints. Its command line doesn't contain it.
const keptSecret = "password=hunter42"

func failWithSecret(t *testing.T, env []string) {
	t.Helper()
	cmd := clitest.Command(env, "run", "backup", "--overdue", "1h", "--keep-output", "--", "sh", "-c", `echo password=hunter$((6*7)) >&2; exit 3`)
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 3 {
		t.Fatalf("run: %s", out)
	}
}

func TestKeptOutputSurvivesAFailoverAndARestart(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	check := func(when string) {
		t.Helper()
		testenv.Await(t, "the output "+when, func() bool { return strings.Contains(c.Operate(c.Serving(), "jobs", "backup").Stdout, keptSecret) })
	}
	failWithSecret(t, c.Env())
	check("on the first leader")
	first := c.Serving()
	others := c.Running(first)
	for _, n := range others {
		testenv.Await(t, "the copy of "+n.ID, func() bool {
			data, _ := os.ReadFile(filepath.Join(n.DataDir, ".runs"))
			return bytes.Contains(unzipped(data), []byte(`"output"`))
		})
	}
	first.Kill()
	check("after a failover")
	for _, n := range others {
		c.StopCleanly(n)
	}
	for _, n := range others {
		n.Start()
	}
	check("after a restart")
}

func TestKeptOutputIsNowhereElse(t *testing.T) {
	t.Parallel()
	var posts clitest.SharedText
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		posts.Write(append(body, '\n'))
	}))
	defer receiver.Close()
	dir := t.TempDir()
	s := clitest.StartServerWith(t, clitest.TracesOnStdout, "--data-dir", dir, "--log-level", "debug", "--trace-sample-ratio", "1",
		"--webhook-url-file", clitest.WriteFile(t, "url", receiver.URL))
	env := s.OperatorEnv()

	watch := testcluster.Run(t, clitest.Command(env, "watch", "--json"))
	testenv.Await(t, "the stream of events", func() bool {
		clitest.Run(t, env, "release", "probe", clitest.AcquireToken(t, env, "probe"))
		return strings.Contains(watch.Stdout(), "probe")
	})

	failWithSecret(t, env)
	s.AwaitStdout("error.type=failed")
	testenv.Await(t, "the notification, the event and the output", func() bool {
		return strings.Contains(posts.String(), "exit code 3") && strings.Contains(watch.Stdout(), `"failed"`) &&
			strings.Contains(clitest.Run(t, env, "jobs", "backup").Stdout, keptSecret)
	})
	config := clitest.WriteFile(t, "ticketing.toml", "data_dir = \""+dir+"\"\nadmin.listen = \""+s.Admin+"\"\n")
	places := clitest.Unpacked(t, strings.NewReader(clitest.Run(t, nil, "support", "--config", config, "--output", "-").Stdout))
	if !strings.Contains(places["events.txt"], "exit code 3") {
		t.Errorf("the support archive lacks the run: %s", places["events.txt"])
	}
	for name, text := range places { // a row names programs and admins, which --hash-keys wouldn't hide
		if strings.Contains(text, `"current": true`) || strings.Contains(text, "has_page") {
			t.Errorf("the support archive has the list of problems in %s", name)
		}
	}
	places["status"] = clitest.Run(t, env, "status").Stdout + clitest.Run(t, env, "status", "--since", "1h", "--json").Stdout
	if !strings.Contains(places["status"], "exit code 3") {
		t.Errorf("the status lacks the run: %s", places["status"])
	}
	places["notifications"], places["events"], places["traces"], places["log"] = posts.String(), watch.Stdout(), s.Stdout(), s.Log()
	s.Stop()
	filepath.WalkDir(dir, func(name string, _ fs.DirEntry, _ error) error { // with the raft log, the history and the audit log
		if data, err := os.ReadFile(name); err == nil && filepath.Base(name) != ".runs" {
			places[name] = string(data) + string(unzipped(data))
		}
		return nil
	})
	encoded := base64.StdEncoding.EncodeToString([]byte(keptSecret[:12]))
	for place, text := range places {
		if strings.Contains(text, keptSecret) || strings.Contains(text, encoded) {
			t.Errorf("the output is in %s", place)
		}
	}
}

// unzipped returns as much of a file as gzip can read.
func unzipped(file []byte) []byte {
	r, err := gzip.NewReader(bytes.NewReader(file))
	if err != nil {
		return nil
	}
	data, _ := io.ReadAll(r)
	return data
}
