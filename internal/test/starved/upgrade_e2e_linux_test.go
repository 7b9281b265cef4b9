//go:build e2e

package starved

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	// Each program keeps upgradeLocks, and acquires upgradeBurst others during each restart.
	upgradeLocks, upgradeBurst = 200, 50
	// judgeLimit is the time in which a problem is listed, or has been copied to another node.
	judgeLimit = 90 * time.Second
)

func TestBusyProgramsJobsAndProblemsSurviveAnUpgradeAndARollback(t *testing.T) {
	released.SkipUnlessUpgradeTest(t)
	old, current := released.Program(t, released.Latest), testenv.Program(t)
	commands := programsOfBothVersions(t)
	c, env := startServers(t, 0, testcluster.Options{Program: old})
	programs := startLineup(t, env, commands)
	programs.hold(upgradeLocks)
	finishJobs := []func(){startJob(t, c, old, "old-job"), startJob(t, c, current, "new-job")}

	var past []pastProblem
	for _, step := range []struct{ name, program string }{{"upgrade", current}, {"rollback", old}, {"retry", current}} {
		past = append(past, causeProblems(t, c, "before-"+step.name)...)
		for _, n := range c.Nodes {
			lead(t, c, n) // so that the programs lose their leader in the middle of the burst
			for _, p := range programs {
				p.send("burst", upgradeBurst)
			}
			n.Stop()
			n.Program = step.program
			n.Start()
			n.AwaitReady()
			lead(t, c, n) // the leader answers from its own copy
			for name, p := range programs {
				r := p.receive()
				if r.failed > 0 || r.lost > 0 {
					t.Errorf("%s of %s: %s had %d failed calls and %d lost locks", step.name, n.ID, name, r.failed, r.lost)
				}
			}
			for _, p := range past {
				testenv.AwaitNoError(t, judgeLimit, func() error { return p.check(c, n) })
			}
		}
	}

	time.Sleep(lease) // so that each lock needs a renewal by the last leader
	for name, r := range programs.do("report", 0) {
		if r.lost > 0 {
			t.Errorf("%s has lost %d locks", name, r.lost)
		}
	}
	for _, finish := range finishJobs {
		finish()
	}
}

// programsOfBothVersions returns the command lines for today's libraries, and for those of the last release.
func programsOfBothVersions(t *testing.T) map[string][]string {
	// Real programs have their own hosts. Here, their handshakes would take the CPU time that an election needs.
	yielding := []string{"nice", "-n", "15"}
	commands := map[string][]string{}
	for _, library := range libraries {
		commands[library.name] = slices.Concat(yielding, library.build(t, testenv.Root(t)))
		isAlwaysTodays := library.name == "go" || library.name == "rust"
		if !isAlwaysTodays {
			command := library.build(t, released.Source(t, released.Latest))
			commands["released "+library.name] = slices.Concat(yielding, command)
		}
	}
	return commands
}

// startJob starts a job with the default lease. finish ends it, and checks that it has kept its lock.
func startJob(t *testing.T, c *testcluster.Cluster, program, key string) (finish func()) {
	file := filepath.Join(t.TempDir(), "running")
	cmd := exec.Command(program, "run", key, "--once-per", "day", "--",
		"sh", "-c", `touch "$0"; while [ -e "$0" ]; do sleep 1; done`, file)
	cmd.Env = append(c.Env(), "PATH="+os.Getenv("PATH"), "HOME="+t.TempDir())
	job := testcluster.Run(t, cmd)
	testenv.Await(t, key, func() bool { _, err := os.Stat(file); return err == nil })

	return func() {
		check(t, os.Remove(file))
		if code := job.Wait(); code != 0 {
			t.Errorf("%s has exited with %d", key, code)
		}
	}
}

// lead makes a node the leader.
func lead(t *testing.T, c *testcluster.Cluster, n *testcluster.Node) {
	testenv.Await(t, n.ID+" to lead", func() bool {
		n.Command("members", "transfer-leader", n.ID)
		return c.Leader() == n
	})
}

// problemRow is a row of GET /problems.
type problemRow struct {
	ID, Where string
	Count     int
}

// pastProblem is a problem with one key, as the version that recorded it has listed it.
type pastProblem struct {
	key, token string // of the hold that caused it
	row        problemRow
}

// causeProblems lets a lock expire, three clients time out and a job fail. It returns when the leader lists all that.
func causeProblems(t *testing.T, c *testcluster.Cluster, prefix string) []pastProblem {
	lost, slow, failed := prefix+"-lost", prefix+"-slow", prefix+"-failed"
	run := func(wantCode int, args ...string) string {
		result := c.Command(args...)
		if result.Code != wantCode {
			t.Errorf("%v has exited with %d: %s", args, result.Code, result.Output)
		}
		return strings.TrimSpace(result.Output)
	}
	// Each key has a client of its own, because problems with the same culprit can share a row.
	acquire := func(key, lease string) (token string) {
		answer := c.Leader().Post("acquire", `{"key": %q, "name": %[1]q, "lease": %q}`, key, lease)
		if answer.Status != http.StatusOK {
			t.Fatalf("acquire %s: %s", key, answer.Body)
		}
		return fmt.Sprint(answer.Token)
	}
	lostToken, slowToken := acquire(lost, "1s"), acquire(slow, "250s")
	var waiters sync.WaitGroup
	for range 3 {
		waiters.Go(func() { run(3, "acquire", slow, "--lease=30s", "--wait", "5s") })
	}
	waiters.Wait()
	c.Leader().Post("release", `{"key": %q, "name": %[1]q, "token": %q}`, slow, slowToken)
	output := run(42, "run", failed, "--once-per", "day", "--", "/bin/sh", "-c", "echo $TICKETING_FENCE; exit 42")
	failedToken, _, _ := strings.Cut(output, "\n")

	past := []pastProblem{
		{key: lost, token: lostToken, row: problemRow{Count: 1}},
		{key: slow, token: slowToken, row: problemRow{Count: 3}},
		{key: failed, token: failedToken, row: problemRow{Count: 1}},
	}
	for i, p := range past {
		testenv.AwaitNoError(t, judgeLimit, func() (err error) {
			past[i].row, err = p.find(c, c.Leader())
			return err
		})
	}
	return past
}

// find returns the row that a leader lists for the problem's key, if that has the right count.
func (p pastProblem) find(c *testcluster.Cluster, leader *testcluster.Node) (problemRow, error) {
	time.Sleep(100 * time.Millisecond) // the programs need the CPU time
	var list struct{ Rows []problemRow }
	if err := get(c, leader, "/problems", &list); err != nil {
		return problemRow{}, err
	}
	rows := slices.DeleteFunc(slices.Clone(list.Rows), func(r problemRow) bool { return r.Where != p.key })
	if len(rows) != 1 || rows[0].Count != p.row.Count {
		return problemRow{}, fmt.Errorf("want one row for %s that counts %d, got %+v", p.key, p.row.Count, list.Rows)
	}
	return rows[0], nil
}

// check fails unless a leader lists the problem, opens its first link, and has its hold in the history.
func (p pastProblem) check(c *testcluster.Cluster, leader *testcluster.Node) error {
	if _, err := p.find(c, leader); err != nil {
		return err
	}
	var page struct{ Row problemRow }
	if err := get(c, leader, "/problem?id="+url.QueryEscape(p.row.ID), &page); err != nil {
		return err
	}
	if page.Row.Where != p.key {
		return fmt.Errorf("the link of %+v opens %+v", p.row, page.Row)
	}
	history := leader.Command("history", p.key, "--json").Output
	if p.token == "" || !strings.Contains(history, p.token) {
		return fmt.Errorf("the history of %s lacks the token %q: %s", p.key, p.token, history)
	}
	return nil
}

// get decodes an answer of a node's admin API.
func get(c *testcluster.Cluster, n *testcluster.Node, path string, into any) error {
	request, err := http.NewRequest(http.MethodGet, n.AdminURL+"/api/v1"+path, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+c.AdminToken())
	transport := &http.Transport{TLSClientConfig: c.TLSConfig(), DisableKeepAlives: true}
	response, err := (&http.Client{Transport: transport, Timeout: testenv.Patience}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", path, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(into)
}
