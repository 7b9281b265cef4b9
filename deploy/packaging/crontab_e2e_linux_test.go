//go:build dist

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// existingCrontab has a job that succeeds, one that fails, and one that only its declaration makes known.
const existingCrontab = `MAILTO=""
* * * * *  cd /srv/alice && printenv LOGNAME TICKETING_KEY >> ran
* * * * *  /bin/false --with argument
@yearly    /bin/sync
`

var (
	firstCommands = regexp.MustCompile(`(?m)(^    \S.*\n)+`)
	signInLink    = regexp.MustCompile(`(http://127\.0\.0\.1:\d+)/signin\S+`)
)

// A user with sudo types the first commands of docs/jobs/crontab.md. The machine's own cron then starts the jobs.
func TestFiveCommandsLeadFromACrontabToTheJobsPage(t *testing.T) {
	manual, err := os.ReadFile("../../docs/jobs/crontab.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(manual), "## Watch your crontab\n")
	commands := strings.Split(strings.TrimSpace(firstCommands.FindString(section)), "\n")
	if len(commands) != 5 {
		t.Fatalf("want five commands, got %q", commands)
	}

	m := boot(t, "crontab", "10.78.0.22")
	m.run(`useradd --create-home --base-dir /srv alice && echo 'alice ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/alice
crontab -u alice - <<'END'` + "\n" + existingCrontab + "END")
	tool(t, "cp", built(t, "_"+runtime.GOARCH+".deb"), m.root+"/srv/alice")
	var out string
	for _, command := range commands {
		command = strings.ReplaceAll(command, "amd64", runtime.GOARCH)
		out = m.run("runuser --login alice <<'END'\n" + command + "\nEND")
	}
	link := signInLink.FindStringSubmatch(out)
	if link == nil {
		t.Fatalf("the last command printed no link:\n%s", out)
	}

	cookies := filepath.Join(t.TempDir(), "cookies")
	browse := func(url, option, value string) string {
		return tool(t, "nsenter", "--target", m.pid, "--net", "curl", "--silent", "--show-error", "--fail", "--noproxy", "*",
			"--cookie", cookies, "--cookie-jar", cookies, option, value, url)
	}
	_, secret, _ := strings.Cut(browse(link[0], "--write-out", "%header{location}"), "secret=")
	jobsPage := func() (byProgram map[string]jobs.Job) {
		var list jobs.List
		err := json.Unmarshal([]byte(browse(link[1]+"/api/v1/jobs", "--header", "Ticketing-Session: "+secret)), &list)
		if err != nil {
			t.Fatal(err)
		}
		byProgram = map[string]jobs.Job{}
		for _, j := range list.Rows {
			program, _, _ := strings.Cut(j.Key, "-")
			byProgram[program] = j
		}
		return byProgram
	}

	declared := jobsPage()
	for _, program := range []string{"printenv", "false", "sync"} {
		j := declared[program]
		if !j.Watched || j.Schedule == nil {
			t.Fatalf("%s is not watched: %+v", program, declared)
		}
	}
	testenv.AwaitNoError(t, timeout, func() error {
		page := jobsPage()
		if page["printenv"].LastSuccess == nil || page["false"].State != jobs.Failing {
			return fmt.Errorf("want a success and a failure, got %+v\n%s", page, m.run("journalctl --no-pager --lines 20 --unit cron"))
		}
		return nil
	})
	ran := m.run("cat /srv/alice/ran")
	if !strings.Contains(ran, "alice\n"+declared["printenv"].Key+"\n") {
		t.Errorf("the job has not run as its user and under its key:\n%s", ran)
	}
}
