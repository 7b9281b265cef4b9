//go:build e2e

package runcmd

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// These tests run the same shell line under flock(1) and under run. $LOCK is either of the two.

// scripts are the files that the lines can use. The one that handles signals records them in a file, and
// needs a child process for its clean-up.
var scripts = map[string]string{
	"plain":   "#!/bin/sh\necho plain \"$@\"\n",
	"via-env": "#!/usr/bin/env bash\necho \"${BASH_VERSION:+bash}\"\n",
	"bare":    "echo bare \"$@\"\n",
	"crlf":    "#!/bin/sh\r\necho crlf\r\n",
	"await":   "#!/bin/sh\nwhile [ ! -e \"$1\" ] && [ -e \"$0\" ]; do sleep 0.05; done\n",
	"handler": `#!/bin/sh
for s in HUP INT TERM USR1; do trap "echo $s >>signals; sleep 1 && echo clean >>signals; exit 9" $s; done
trap 'kill $! 2>/dev/null' EXIT
sh -c ': >up; exec sleep 60' & wait
`,
}

// workspace returns a directory that every user can write to, with the scripts in bin.
func workspace(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "ticketing")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	// Another process writes the scripts, for the reason given in publicCopy.
	cmd := exec.Command("sh", "-ec", `mkdir bin; while [ $# != 0 ]; do printf %s "$2" >bin/$1; shift 2; done; chmod -R 777 .; ln -s "$0" bin/ticketing`, clitest.Binary)
	for name, text := range scripts {
		cmd.Args = append(cmd.Args, name, text)
	}
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return dir
}

// skipUnless skips a test if a shell line fails.
func skipUnless(t *testing.T, line string) {
	t.Helper()
	if out, err := exec.Command("sh", "-c", line).CombinedOutput(); err != nil {
		t.Skipf("needs %q: %v: %s", line, err, out)
	}
}

const (
	asNobody    = "su nobody -s /bin/sh -c"
	inContainer = "unshare -Urpf --mount-proc"
)

// observe runs a line in bash, and calls act with its PID when the file "up" exists. When all processes
// have closed their output, it returns the exit code, the output and the files that are not empty.
func observe(t *testing.T, s clitest.Service, lock, line string, act func(*testing.T, int)) string {
	t.Helper()
	if strings.Contains(line, asNobody) {
		skipUnless(t, `[ $(id -u) = 0 ] && `+asNobody+" true")
	}
	if strings.Contains(line, inContainer) {
		skipUnless(t, inContainer+" true")
	}
	dir := workspace(t)
	var stdout, stderr strings.Builder
	cmd := exec.Command("bash", "-c", line)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &stdout, &stderr
	key := filepath.Base(dir)
	cmd.Env = append(os.Environ(), s.Env("LC_ALL=C", "KEY="+key, "LOCK="+strings.ReplaceAll(lock, "KEY", key), "PATH="+dir+"/bin:"+os.Getenv("PATH"))...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	shell := testcluster.Run(t, cmd)
	if act != nil {
		testenv.Await(t, "the job", func() bool { _, err := os.Stat(dir + "/up"); return err == nil })
		act(t, shell.PID())
	}
	seen := fmt.Sprintf("exit=%d", shell.Wait())
	add := func(name, text string) {
		if text != "" {
			seen += " " + name + "=" + strings.ReplaceAll(strings.TrimSuffix(text, "\n"), "\n", "|")
		}
	}
	add("out", stdout.String())
	add("err", stderr.String())
	files, _ := filepath.Glob(dir + "/*")
	for _, file := range files {
		data, _ := os.ReadFile(file)
		add(filepath.Base(file), string(data))
	}
	return seen
}

func toGroup(sig syscall.Signal) func(*testing.T, int) {
	return func(_ *testing.T, pid int) { unix.Kill(-pid, sig) }
}

func toProcess(sig syscall.Signal) func(*testing.T, int) {
	return func(_ *testing.T, pid int) { unix.Kill(pid, sig) }
}

// stopService does what systemd does by default: TERM and CONT to the main process, then to all others.
func stopService(_ *testing.T, main int) {
	children := map[string][]int{}
	all, _ := filepath.Glob("/proc/[0-9]*")
	for _, process := range all {
		pid, _ := strconv.Atoi(filepath.Base(process))
		parent := processField(pid, "PPid")
		children[parent] = append(children[parent], pid)
	}
	for next := []int{main}; len(next) > 0; next = append(next[1:], children[strconv.Itoa(next[0])]...) {
		unix.Kill(next[0], unix.SIGTERM)
		unix.Kill(next[0], unix.SIGCONT)
	}
}

const underFlock, underRun = "flock KEY", "ticketing run KEY --"

// comparison is a line with its result under flock. If the result under run differs, why is the first
// column of the row that explains it in docs/jobs/run-reference.md or supervisor/DESIGN.md.
type comparison struct {
	name, line, flock, run, why string
	act                         func(*testing.T, int)
}

var comparisons = []comparison{
	{name: "output and exit code", line: `$LOCK sh -c 'echo a; echo b >&2; exit 7'`, flock: "exit=7 out=a err=b"},
	{name: "arguments", line: `$LOCK printf '[%s]' '' 'a b' -- --try '*' $'\xff'`, flock: "exit=0 out=[][a b][--][--try][*][\xff]"},
	{name: "killed by a signal", line: `$LOCK sh -c 'kill -9 $$'`, flock: "exit=137"},
	{name: "exported function", line: `f() { echo "$X"; }; export -f f; X=$'a=\nb' $LOCK bash -c f`, flock: "exit=0 out=a=|b"},
	{name: "directory, umask and limits", line: `cd bin; umask 027; ulimit -Sn 200; $LOCK sh -c 'basename $PWD; umask; ulimit -n'`, flock: "exit=0 out=bin|0027|200"},
	{name: "more descriptors", line: `$LOCK sh -c 'cat <&3 >&9' 3<<<a 9>nine`, flock: "exit=0 nine=a"},

	{name: "middle of a pipeline", line: `seq 100000 | $LOCK gzip | gunzip | tail -1`, flock: "exit=0 out=100000"},
	{name: "reader exits early", line: `set -o pipefail; $LOCK yes | head -1`, flock: "exit=141 out=y"},
	{name: "reader is gone before the first write", flock: "exit=141",
		line: `set -o pipefail; $LOCK sh -c 'await go; sleep 0.5; echo a' | { exec <&-; : >go; }`},
	{name: "slow reader", line: `$LOCK seq 50000 | { sleep 0.5; tail -1; }`, flock: "exit=0 out=50000"},
	{name: "both streams in one file", line: `$LOCK sh -c 'for i in $(seq 500); do echo a; echo b >&2; done' 2>&1 | uniq | wc -l`, flock: "exit=0 out=1000"},
	{name: "appended file", line: `echo a >f; $LOCK echo b >>f; echo c >>f`, flock: "exit=0 f=a|b|c"},
	{name: "full disk", line: `$LOCK echo a >/dev/full 2>/dev/null`, flock: "exit=1"},
	{name: "unread input stays", line: `seq 2 | while read x; do $LOCK echo $x; done`, flock: "exit=0 out=1|2"},
	{name: "process substitution as an argument", line: `$LOCK cat <(echo a)`, flock: "exit=0 out=a"},
	{name: "output through gzip", line: `$LOCK bash -c 'exec > >(sleep 0.3; gzip >z); seq 200000'; $LOCK gunzip <z | tail -1; rm z`, flock: "exit=0 out=200000"},
	{name: "logger of the calling script", line: `exec > >(sort >log); exec $LOCK echo a`, flock: "exit=0 log=a"},
	{name: "parallel jobs", line: `seq 3 | xargs -P3 -n1 $LOCK sh -c 'echo in; sleep 0.1; echo out'`, flock: "exit=0 out=in|out|in|out|in|out"},

	{name: "background work", line: `$LOCK sh -c '(sleep 0.5; echo first) &'; $LOCK echo second`, flock: "exit=0 out=first|second"},
	{name: "background work after a failure", line: `$LOCK sh -c '(sleep 0.5; echo first) & exit 3'; $LOCK echo $?`, flock: "exit=0 out=first|3"},
	{name: "background work in another group", line: `$LOCK sh -c 'timeout 60 sh -c "sleep 0.5; echo first" &'; $LOCK echo second`, flock: "exit=0 out=first|second"},
	{name: "background work under su", line: `$LOCK ` + asNobody + ` '(sleep 0.5; echo first) &'; $LOCK echo second`, flock: "exit=0 out=first|second"},
	{name: "daemon", line: `$LOCK sh -c 'setsid sh -c "await go; echo alive" &'; : >go`, flock: "exit=0 out=alive"},

	{name: "script by path", line: `$LOCK bin/plain a`, flock: "exit=0 out=plain a"},
	{name: "script through env", line: `$LOCK via-env`, flock: "exit=0 out=bash"},
	{name: "script without a first line", line: `$LOCK bare a`, flock: "exit=0 out=bare a"},
	{name: "script in a relative PATH", line: `PATH=bin:$PATH $LOCK plain`, flock: "exit=0 out=plain"},
	{name: "script on stdin", line: `$LOCK sh -s a <bin/plain`, flock: "exit=0 out=plain a"},
	{name: "script that locks itself", line: `echo '[ "$IN" ] || exec env IN=1 $LOCK sh $0; echo a' >bin/self; sh bin/self`, flock: "exit=0 out=a"},
	{name: "script under su", line: `$LOCK ` + asNobody + ` 'id -un; exit 3'`, flock: "exit=3 out=nobody"},
	{name: "setsid that waits", line: `$LOCK setsid -w sh -c 'sleep 0.2; exit 3'`, flock: "exit=3"},
	{name: "nohup", line: `nohup $LOCK sh -c 'kill -HUP $$; echo alive'`, flock: "exit=0 out=alive"},

	{name: "TERM to the group", line: `exec $LOCK sh -c 'handler; echo never'`, act: toGroup(unix.SIGTERM), flock: "exit=143 signals=TERM|clean"},
	{name: "USR1 to the group", line: `exec $LOCK sh -c 'handler; echo never'`, act: toGroup(unix.SIGUSR1), flock: "exit=138 signals=USR1|clean"},
	{name: "under timeout", line: `exec timeout 60 $LOCK sh -c ': >up; exec sleep 60'`, act: toProcess(unix.SIGALRM), flock: "exit=124"},
	{name: "process 1", line: inContainer + ` $LOCK sh -c 'echo a; exit 3'`, flock: "exit=3 out=a"},

	{name: "TERM to the main process", line: `$LOCK sh -c ': >up; await go; echo continued' & await up; kill $!; wait $!; echo $?; : >go`,
		flock: "exit=0 out=143|continued", run: "exit=0 out=143", why: "a signal to the wrapper"},
	{name: "daemon of process 1", why: "process 1 of a container",
		line: inContainer + ` ${LOCK/ --/ --kill-after 100ms --} sh -c 'setsid sleep 600 &' 2>&1 | ` +
			`sed -n '1s/running:.*/running/p'`,
		flock: "exit=0", run: "exit=0 out=ticketing run: stopped processes that the command left running"},
	{name: "slow background work", line: `${LOCK/ --/ --kill-after 100ms --} sh -c '(await go; echo done) &' 2>/dev/null; : >go`,
		flock: "exit=0 out=done", run: "exit=0", why: "children outlive the command"},
	{name: "daemon and the next holder", line: `$LOCK sh -c 'setsid await go &'; TRY=${LOCK/flock/flock -n}; $TRY echo next; : >go`,
		flock: "exit=0", run: "exit=0 out=next", why: "a daemon outlives the command"},
	{name: "unknown command", line: `$LOCK nowhere 2>/dev/null`, flock: "exit=69", run: "exit=125", why: "the command can't start"},
	{name: "script with CRLF", line: `set -o pipefail; $LOCK crlf 2>&1 | sed -n 's/.*has //p'`,
		flock: "exit=69", run: "exit=125 out=Windows line endings (CRLF)", why: "the command can't start"},
	{name: "kill 0", line: `$LOCK sh -c 'kill 0'; echo $?`, flock: "exit=143", run: "exit=0 out=143", why: "`kill 0` in the job"},
	{name: "setsid", line: `set -o pipefail; $LOCK setsid sh -c 'exit 3' 2>&1 | sed 's/.*so its//; s/:.*//'`,
		flock: "exit=3", run: "exit=0 out= program runs without the lock", why: "`setsid PROGRAM` as the command"},
	{name: "ignored PIPE", line: `trap '' PIPE; $LOCK sh -c 'kill -PIPE $$'`, flock: "exit=0", run: "exit=141", why: "the caller ignores a signal"},
	{name: "closed input", line: `$LOCK sh -c '[ /dev/stdin -ef /dev/null ]' <&-`, flock: "exit=1", run: "exit=0", why: "stdin, stdout or stderr is closed"},
}

// timedComparisons need a step to end before a sleep does, or need run to recognize a signal to all processes.
var timedComparisons = []comparison{
	{name: "service manager stops a script", line: `exec $LOCK sh -c 'handler; echo never'`, act: stopService, flock: "exit=143 signals=TERM|clean"},
	{name: "service manager stops a program", line: `exec $LOCK handler`, act: stopService,
		flock: "exit=143 signals=TERM|clean", run: "exit=9 signals=TERM|clean", why: "a signal to the wrapper"},
	{name: "TERM to process 1", line: inContainer + ` $LOCK sh -c 'handler & await up; kill 1; sleep 3'`,
		flock: "exit=0", run: "exit=143 signals=TERM|clean", why: "process 1 of a container"},
	{name: "background work of process 1", line: inContainer + ` $LOCK sh -c '(sleep 1; echo done) &'`,
		flock: "exit=0", run: "exit=0 out=done", why: "process 1 of a container"},
	{name: "detached work of process 1",
		line:  inContainer + ` $LOCK sh -c 'setsid sh -c "sleep 1; echo done >log" >/dev/null 2>&1 &'`,
		flock: "exit=0", run: "exit=0 log=done", why: "process 1 of a container"},
	{name: "KILL to the main process", line: `exec 2>/dev/null; { $LOCK sh -c ': >up; sleep 3; echo continued' & await up; kill -9 $!; } | cat`,
		flock: "exit=0 out=continued", run: "exit=0", why: "`kill -9` of the wrapper"},
}

// overlapping runs as many subtests at once as its capacity. They mostly wait, and t.Parallel would run only
// one per processor.
type overlapping chan struct{}

func (o overlapping) run(t *testing.T, name string, test func(*testing.T)) {
	o <- struct{}{}
	go func() {
		defer func() { <-o }()
		t.Run(name, test)
	}()
}

func (o overlapping) wait() {
	for range cap(o) {
		o <- struct{}{}
	}
}

func TestRunBehavesLikeFlock(t *testing.T) {
	t.Parallel()
	compareWithFlock(t, comparisons)
}

func TestTimingRunBehavesLikeFlock(t *testing.T) {
	t.Parallel()
	compareWithFlock(t, timedComparisons)
}

func compareWithFlock(t *testing.T, all []comparison) {
	need.Tool(t, "flock")
	doc := clitest.Document(t, "docs/jobs/run-reference.md") +
		clitest.Document(t, "cmd/ticketing/internal/runcmd/supervisor/DESIGN.md")
	s := clitest.StartServer(t)
	cases := make(overlapping, 4)
	defer cases.wait()
	for _, c := range all {
		cases.run(t, c.name, func(t *testing.T) {
			ofRun := cmp.Or(c.run, c.flock)
			for lock, want := range map[string]string{underFlock: c.flock, underRun: ofRun, underCapture: ofRun} {
				if got := observe(t, s, lock, c.line, c.act); got != want {
					t.Errorf("%s\n got %q\nwant %q", lock, got, want)
				}
			}
			if c.run != "" && !strings.Contains(doc, "\n| "+c.why+" |") {
				t.Errorf("neither the manual nor the design note explains the difference %q", c.why)
			}
		})
	}
}

func TestRunBehavesLikeFlockOnATerminal(t *testing.T) {
	t.Parallel()
	need.Tool(t, "flock")
	s := clitest.StartServer(t)
	const answered = "ready|a|got-a|code-0|"
	for _, c := range []struct{ name, line, keys, screen string }{
		{"prompt", `$LOCK sh -c 'trap "echo CONT" CONT; [ -t 1 ] && echo ready; read x; echo got-$x'`, "a\n", answered},
		{"prompt in a pipeline", `$LOCK sh -c 'echo ready; read x; echo got-$x' | cat`, "a\n", answered},
		{"password with redirected input", `echo | $LOCK sh -c 'exec </dev/tty; stty -echo; echo ready; read x; echo got-$x'`, "a\n", "ready|got-a|code-0|"},
		{"pager", `$LOCK sh -c 'echo ready; bin/await go' | { head -1; read x </dev/tty; echo got-$x; : >go; }`, "a\n", answered},
		{"Ctrl-D", `$LOCK sh -c 'echo ready; cat'`, "\x04", "ready|code-0|"},
		{"Ctrl-C ends the calling script", `$LOCK bash -c 'echo ready; read x'; echo continued`, ctrlC, "ready|code-130|"},
		{"Ctrl-C with redirected input", `echo ready >f; $LOCK tail -f f </dev/null; echo continued`, ctrlC, "ready|code-130|"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			for _, lock := range []string{underFlock, underRun, underCapture} {
				dir := workspace(t)
				ts := onTerminal(t, s, "sh", "-c", `trap : INT; cd "$0"; LOCK=$1 bash -c "$2"; echo code-$?; echo END; read x`,
					dir, strings.ReplaceAll(lock, "KEY", filepath.Base(dir)), c.line)
				ts.await("ready\r\n")
				ts.press(c.keys)
				ts.await("END")
				ts.mu.Lock()
				got, _, _ := strings.Cut(strings.NewReplacer("\r\n", "|", "^C", "").Replace(ts.seen), "END")
				ts.mu.Unlock()
				if got != c.screen {
					t.Errorf("%s: got %q, want %q", lock, got, c.screen)
				}
			}
		})
	}
}
