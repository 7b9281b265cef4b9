//go:build e2e && unix

package librarytest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// curlJob stands for the job of the manual's script. It prints who holds its key, and exits with $STATUS.
const curlJob = `#!/bin/sh
curl -s --cacert ca.pem --header @auth.txt "$URL/v1/holders" --json '{"key": "backup"}'
exit "$STATUS"
`

func TestTheManualsScriptReportsRunsWithCurl(t *testing.T) {
	t.Parallel()
	need.Tool(t, "curl")
	cluster := testcluster.Start(t, testcluster.Options{Single: true, TLS: true})
	server := cluster.Nodes[0]
	dir := installCurlScript(t, cluster)

	// run checks the script's exit status, and returns its output.
	run := func(status string) string {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", `./report.sh; echo "status $?"`)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "no_proxy=*", "URL="+server.URL, "STATUS="+status)
		out, err := cmd.CombinedOutput()
		if err != nil || !strings.HasSuffix(string(out), "status "+status+"\n") {
			t.Fatalf("the script must exit with the job's status %s: %v\n%s", status, err, out)
		}
		return string(out)
	}

	for _, c := range []struct{ status, state string }{{"0", "succeeded"}, {"3", "failing"}, {"0", "succeeded"}} {
		out := run(c.status)
		if !strings.Contains(out, `"count":0`) {
			t.Errorf("the script holds a lease while the job works, so a long job would count as lost:\n%s", out)
		}
		jobs := server.RemoteCommand("jobs", "--state", c.state)
		if !strings.Contains(jobs.Output, "backup") {
			t.Errorf("after exit status %s, the job is not %s:\n%s\n%s", c.status, c.state, out, jobs.Output)
		}
	}

	cluster.Kill()
	out := run("0")
	if !strings.Contains(out, "could not report") {
		t.Errorf("without a server, the script must warn:\n%s", out)
	}
}

// installCurlScript returns a directory with the script of docs/reference/http-api.md as report.sh, and the files that it needs.
func installCurlScript(t *testing.T, cluster *testcluster.Cluster) string {
	manual, err := os.ReadFile(filepath.Join(testenv.Root(t), "docs/reference/http-api.md"))
	if err != nil {
		t.Fatal(err)
	}
	script := regexp.MustCompile("(?s)```sh\n(#!/bin/sh\n.*?)```").FindSubmatch(manual)
	if script == nil {
		t.Fatal("docs/reference/http-api.md has no script")
	}
	ca, err := os.ReadFile(cluster.CAFile)
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	files := map[string]string{
		"report.sh": strings.ReplaceAll(string(script[1]), "https://locks.example.com:5227", "$URL"),
		"backup.sh": curlJob,
		"ca.pem":    string(ca),
		"auth.txt":  "Authorization: Bearer " + cluster.Token() + "\n",
	}
	for name, text := range files {
		err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700)
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}
