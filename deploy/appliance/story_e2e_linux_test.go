//go:build appliance

// Package appliance_test boots the appliance's disks in qemu. "make appliance-test" runs it.
//
// A boot takes more than a minute, because qemu emulates the processor. So each test is one long story, whose steps share their machines.
package appliance_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Limits for each command or wait in a step.
const (
	answerTime = 3 * time.Minute  // for a running machine
	bootTime   = 9 * time.Minute  // for a boot, a grace period or the first backup
	updateTime = 30 * time.Minute // for several boots in a row
)

var pause = flag.Bool("pause", false, "keep the machines running after a failed step, until you delete a file")

// story is an admin with a network of virtual machines. The operator's t is that of the current step.
type story struct {
	operator
	whole    *testing.T // owns the machines and servers
	network  int        // see address
	desktop  int        // ID of a process in the browser's network namespace
	results  string     // directory for screenshots and logs
	steps    int        // how many have begun
	machines []*machine
	syslog   transcript // what the network's syslog server has received over UDP
}

// newStory returns a story whose admin manages the machine with the host number 11. Each story needs a network number of its own.
func newStory(t *testing.T, name string, network int) *story {
	s := &story{whole: t, network: network, results: filepath.Join(env(t, "BUILD"), "appliance-test", name)}
	s.operator = operator{t, t.TempDir(), env(t, "TICKETING"), s.address(11), answerTime}
	s.must(fmt.Sprintf("rm -rf %[1]q; mkdir -p %[1]q", s.results))
	return s
}

// env returns the value of a variable that the Makefile sets.
func env(t *testing.T, name string) string {
	t.Helper()
	value := os.Getenv(name)
	if value == "" {
		t.Fatalf("%s is not set: run make appliance-test", name)
	}
	return value
}

// step runs a step that the rest of the story depends on.
func (s *story) step(name string, limit time.Duration, run func()) {
	passed := s.check(name, limit, run)
	if !passed && !*pause {
		s.whole.FailNow()
	}
}

// check runs a step after which the story goes on even if it has failed, and then takes a picture of each screen.
func (s *story) check(name string, limit time.Duration, run func()) (passed bool) {
	s.steps++
	passed = s.whole.Run(name, func(t *testing.T) {
		s.t, s.timeout = t, limit
		run()
	})
	s.t = s.whole
	for _, m := range s.machines {
		m.photograph(strings.ReplaceAll(name, " ", "-"))
	}
	if !passed && *pause {
		s.t.Logf("paused: look around with \"nsenter --net --mount --target %d\", and then delete %s/paused", os.Getpid(), s.dir)
		s.timeout = time.Hour
		s.must("touch paused; while test -e paused; do sleep 1; done")
	}
	return passed
}

// picturePrefix returns the start of the paths of this step's screenshots.
func (s *story) picturePrefix() string {
	return filepath.Join(s.results, fmt.Sprintf("%02d-", s.steps))
}

// noError ends the step if there is an error.
func (s *story) noError(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// output runs a script, which must succeed, and returns what it has printed.
func (s *story) output(script string) string {
	s.t.Helper()
	out, err := s.try(script)
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(out)
}

// background starts a script that runs until the story ends. Its output goes to NAME.log in the results.
func (s *story) background(name, script string) *exec.Cmd {
	s.t.Helper()
	cmd := s.command(s.whole.Context(), fmt.Sprintf("exec >> %q 2>&1; %s", filepath.Join(s.results, name+".log"), script))
	s.noError(cmd.Start())
	s.whole.Cleanup(func() { cmd.Wait() })
	return cmd
}

// awaitText waits until what a function returns contains a text.
func (s *story) awaitText(read func() string, want string) {
	s.t.Helper()
	const shown = 2000 // bytes
	testenv.AwaitNoError(s.t, s.timeout, func() error {
		got := read()
		if !strings.Contains(got, want) {
			return fmt.Errorf("want %q, got\n%s", want, got[max(0, len(got)-shown):])
		}
		return nil
	})
}

// browse signs in to the console in Chromium, and plays a scene of web/browser/booted_test.go. Downloads go to the admin's directory.
func (s *story) browse(scene, secret string) {
	s.t.Helper()
	s.must(fmt.Sprintf(`CONSOLE=https://$host:5280 SECRET=%q PICTURES=%q DESKTOP=%s nsenter --net --target %d \
		"$BUILD/appliance-test/browser.test" -test.v -test.run '^%s$'`,
		secret, s.picturePrefix(), s.address(2), s.desktop, scene), "--- PASS: "+scene)
}

// adminToken returns the token of the admin ops.
func (s *story) adminToken() string {
	return s.output("cat locks/admins/ops/admin-token")
}

// facts is what the console shows about an appliance.
type facts struct {
	ID, Build, Clock string
	Built            time.Time
	FreeBytes        int64 `json:"free_bytes"`
	Update           struct{ Build, State string }
}

// awaitFacts waits until each configured appliance runs a build, has reached its time server, and can use its enlarged disk.
func (s *story) awaitFacts(build string) []facts {
	s.t.Helper()
	const originalDataSize = 2 << 30
	var answer struct{ Appliances []facts }
	testenv.AwaitNoError(s.t, s.timeout, func() error {
		out, _ := s.try(`sleep 3; curl --silent --show-error --noproxy '*' --max-time 30 --cacert locks/admins/ops/ca.pem \
			--header "Authorization: Bearer $(cat locks/admins/ops/admin-token)" "https://$host:5280/api/v1/appliances"`)
		answer.Appliances = nil
		err := json.Unmarshal([]byte(out), &answer)
		if err != nil || len(answer.Appliances) != len(s.machines) {
			return fmt.Errorf("want %d appliances, got %s", len(s.machines), out)
		}
		for _, a := range answer.Appliances {
			runsBuild := a.Build == build && strings.HasSuffix(build, a.Built.UTC().Format(buildNumber))
			isWell := a.Clock == "synchronized" && a.FreeBytes > originalDataSize
			if !runsBuild || !isWell {
				return fmt.Errorf("want build %s, a synchronized clock and a grown partition, got %s", build, out)
			}
		}
		return nil
	})
	return answer.Appliances
}

// source returns the absolute path of a file, given its path from this package.
func (s *story) source(name string) string {
	path, err := filepath.Abs(name)
	s.noError(err)
	return path
}

// python returns the command that runs a program with the Python library.
func (s *story) python(program string) string {
	return fmt.Sprintf("PYTHONPATH=%q python3 -B -c '%s'", s.source("../../clients/python/src"), program)
}
