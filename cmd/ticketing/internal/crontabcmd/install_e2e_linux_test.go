//go:build e2e

package crontabcmd

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// ownSpool shows a directory's crontabs instead of the machine's. It runs in a new mount namespace.
// Unlike "!", its function fails ends the script if a command succeeds.
const ownSpool = `fails() { if "$@"; then return 1; fi; }; mkdir -p spool/crontabs; ` +
	`mount --bind spool /var/spool/cron; mount --bind cron.d /etc/cron.d; `

// shell runs a script with the real program crontab, for crontabs that only this directory has.
func (h *cronHome) shell(script string) clitest.Result {
	h.t.Helper()
	need.Tool(h.t, "crontab")
	unshare := need.Tool(h.t, "unshare")
	if exec.Command(unshare, "--mount", "true").Run() != nil {
		h.t.Skip("needs mount namespaces")
	}
	cmd := exec.Command(unshare, "--mount", "--propagation", "private", "sh", "-ec", ownSpool+script)
	cmd.Dir, cmd.Env = h.dir, []string{"PATH=" + h.dir + "/bin:/usr/bin:/bin", "HOME=" + h.dir, "TMPDIR=" + h.dir + "/tmp"}
	return clitest.ResultOf(h.t, cmd)
}

// says runs a script that must succeed and print each of the texts.
func (h *cronHome) says(script string, texts ...string) clitest.Result {
	h.t.Helper()
	r := h.shell(script)
	if r.Code != exitcode.OK {
		h.t.Fatalf("%s: %v", script, r)
	}
	for _, text := range texts {
		if !strings.Contains(r.Stdout+r.Stderr, text) {
			h.t.Fatalf("%s: want %q: %v", script, text, r)
		}
	}
	return r
}

const plainCrontab = "# mine \xff\nMAILTO=\"\"\n0 2 * * *\tls -l\n@daily cd / && cat 'a b' # why\n#Ansible: theirs\n@daily sync\n"

func TestInstallAndUnwrapChangeTheCrontabAndTheServer(t *testing.T) {
	t.Parallel()
	h, s := newCronHome(t), clitest.StartServer(t, "--data-dir", t.TempDir())
	h.write("plain", plainCrontab)
	install := "ticketing crontab wrap --install --user daemon --addr " + s.Addr

	r := h.says("crontab -u daemon plain; "+install, "line 3:\n- 0 2 * * * ls -l\n+ 0 2", "changed 2 lines", "declared 2 jobs",
		"left as it is: Ansible")
	_, kept, _ := strings.Cut(regexp.MustCompile(`is in \S+`).FindString(r.Stdout), "is in ")
	if clitest.ReadFile(t, kept) != plainCrontab {
		t.Errorf("the copy has %q", clitest.ReadFile(t, kept))
	}
	h.says("CRONTAB_NOHEADER=N "+install, "nothing to change", "declared 2 jobs")
	h.says(install+" --keep-output --lock ls", "changed 2 lines", "withdrew ls-")
	h.says("fails "+install+" --lock sync", "cannot lock line 6", notChanged)

	// The lines name the server.
	h.says("(crontab -u daemon -l; echo '@hourly added') | crontab -u daemon -")
	h.says("TICKETING_ADDR=127.0.0.1:1 ticketing crontab unwrap --user daemon", "withdrew cat-", "line 3: left as it is: it uses a lock")
	h.says("ticketing crontab unwrap --user daemon --line ls", "withdrew ls-", "declared 0 jobs")
	got := h.says("crontab -u daemon -l").Stdout
	listed := clitest.Run(t, s.OperatorEnv(), "jobs")
	if got != plainCrontab+"@hourly added\n" || strings.Contains(listed.Stdout, "ls-") || strings.Contains(listed.Stdout, "cat-") {
		t.Errorf("got %q, and the jobs %v", got, listed)
	}
}

func TestUnwrapWithdrawsARunningJobThatWasNeverDeclared(t *testing.T) {
	t.Parallel()
	h, s := newCronHome(t), clitest.StartServer(t, "--data-dir", t.TempDir())
	awaitJobs := func(text string) {
		t.Helper()
		testenv.Await(t, text, func() bool { return strings.Contains(clitest.Run(t, s.OperatorEnv(), "jobs").Stdout, text) })
	}
	h.says("echo '@daily root cat' | ticketing crontab wrap --system --addr " + s.Addr + " >cron.d/a")
	job := clitest.Command(nil, strings.Fields(clitest.ReadFile(t, h.dir+"/cron.d/a"))[3:]...)
	stdin, err := job.StdinPipe()
	clitest.NoErrors(t, err)
	process := testcluster.Run(t, job)
	awaitJobs("running")

	h.says("ticketing crontab unwrap /etc/cron.d/a", "/etc/cron.d/a: withdrew cat-")
	clitest.NoErrors(t, stdin.Close())
	process.Wait()
	awaitJobs("no longer expected")
}

func TestInstallLeadsWrappedLinesToTheServerOfItsFlags(t *testing.T) {
	t.Parallel()
	h, s := newCronHome(t), clitest.StartServer(t, "--data-dir", t.TempDir())
	h.says(`printf '@daily root ls\n@daily root cat\n' | ticketing crontab wrap --system --lock cat >target; ln -s "$PWD/target" cron.d/a`)
	h.says("ticketing crontab wrap --install /etc/cron.d/a --addr "+s.Addr, "/etc/cron.d/a: declared 2 jobs",
		"line 2: note: the locked entry now uses")
	h.says("test -L cron.d/a; grep -c -e '--addr "+s.Addr+" ' target", "2\n")
}

// Each of the commands waits for declareTime, so they run at once.
func TestWithoutAServerOnlyLockingIsRefused(t *testing.T) {
	t.Parallel()
	h := newCronHome(t)
	const text = "@daily root ls\n"
	for _, name := range []string{"in", "out", "lock"} {
		h.write("cron.d/"+name, text)
	}
	addr := testenv.FreeAddr(t)
	h.says("A='--addr " + addr + `'
(echo TICKETING_TOKEN=secret-of-mine; ticketing crontab wrap cron.d/out $A) >new; cat new >cron.d/out
(! ticketing crontab wrap --install /etc/cron.d/in $A >said.in 2>&1) & in=$!
(! ticketing crontab wrap --install /etc/cron.d/lock --lock 1 $A >said.lock 2>&1) & lock=$!
ticketing crontab wrap cron.d/lock --lock 1 >locked; cp locked cron.d/move
(! ticketing crontab wrap --install /etc/cron.d/move $A >said.move 2>&1) & move=$!
ticketing crontab unwrap /etc/cron.d/out >said.out 2>&1; wait $in; wait $lock; wait $move`)

	h.says("cat said.in cron.d/in", "The crontab is installed",
		"ticketing crontab wrap --install /etc/cron.d/in --addr '"+addr, "--watch-only")
	h.says("cat said.lock; ! grep run cron.d/lock", "A job that uses a lock can't start", notChanged)
	h.says("cat said.move; cmp locked cron.d/move", "A job that uses a lock can't start", notChanged)
	h.says("cat said.out; grep -x '@daily root ls' cron.d/out; ! grep secret said.out",
		"was not told to stop expecting", "ticketing crontab unwrap /etc/cron.d/out --addr '"+addr, "ticketing jobs forget 'ls-")
}

func TestLockingIsRefusedIfTheLinesNameDifferentServers(t *testing.T) {
	t.Parallel()
	h := newCronHome(t)
	const line = "@daily root ticketing run %s --watch-only --schedule @daily --addr %s -- ls\n"
	h.write("cron.d/a", fmt.Sprintf(line, "a", testenv.FreeAddr(t))+fmt.Sprintf(line, "b", testenv.FreeAddr(t)))
	h.says("cp cron.d/a old; fails ticketing crontab wrap --install /etc/cron.d/a --lock 1; cmp old cron.d/a",
		"different client flags", notChanged)
}

func TestAFailedInstallChangesNothing(t *testing.T) {
	t.Parallel()
	h := newCronHome(t)
	h.write("plain", plainCrontab)
	install := "ticketing crontab wrap --install --addr " + testenv.FreeAddr(t)
	h.says("fails "+install, "no crontab for root", notChanged)
	h.says("crontab plain")
	for args, want := range map[string]string{
		"--lock 9": "has no job", "--lok 1": "unknown flag", "--alert-after x": "alert-after", "-": "doesn't read stdin", "--system": "needs a file",
		"/var/spool/cron/crontabs/root": "--user root", "missing": "no such file", "bin": "not a regular file", "--user no-such-user": "unknown",
	} {
		h.says("fails "+install+" "+args, want, notChanged)
	}

	// The habit of the pipe does no harm, because crontab rejects the output.
	h.says("crontab -l | " + install +
		" --lock 9 | fails crontab -; crontab -l | ticketing crontab unwrap --lin 1 | fails crontab -; crontab -l | cmp - plain")

	h.write("bin/crontab", "#!/bin/sh\n[ $1 = -l ] || { echo 'disk full' >&2; exit 1; }\nexec /usr/bin/crontab -l\n")
	h.says("fails "+install+"; crontab -l | cmp - plain", "disk full", notChanged)

	h.write("bin/crontab", "#!/bin/sh\n/usr/bin/crontab \"$@\"; (cat plain; echo '# meanwhile') | /usr/bin/crontab -\n")
	h.says("fails "+install+"; ! /usr/bin/crontab -l | grep ticketing", "has changed since", notChanged)
}

// wrappedKey finds the key of a wrapped entry, without its host.
var wrappedKey = regexp.MustCompile(`ticketing\S* run (\S+)@\S+ --watch-only `)

func TestKeysEqualThoseOf040AndItsLinesUnwrap(t *testing.T) {
	t.Parallel()
	h, s := newCronHome(t), clitest.StartServer(t, "--data-dir", t.TempDir())
	recorded := released.Files(t, released.V0_4+"-crontabs")

	compared := 0
	for _, name := range []string{"varied", "random-1", "random-2"} {
		text := clitest.ReadFile(t, filepath.Join(recorded, name))
		old := clitest.ReadFile(t, filepath.Join(recorded, name+".wrapped"))
		file := h.write("cron.d/a", text)
		current := strings.Split(h.says("ticketing crontab wrap cron.d/a").Stdout, "\n")
		for i, line := range strings.Split(old, "\n") {
			want, got := wrappedKey.FindStringSubmatch(line), wrappedKey.FindStringSubmatch(current[i])
			if want == nil || got == nil { // a version may leave a line alone
				continue
			}
			compared++
			if got[1] != want[1] {
				t.Errorf("got  %s\nwant %s", current[i], line)
			}
		}

		clitest.NoErrors(t, os.WriteFile(file, []byte(old), 0o644))
		h.says("ticketing crontab unwrap cron.d/a --addr " + s.Addr)
		if clitest.ReadFile(t, file) != text {
			var differences strings.Builder
			printChanges(&differences, text, clitest.ReadFile(t, file))
			t.Errorf("unwrapped:\n%s", &differences)
		}
	}
	t.Logf("compared %d keys", compared)
	if compared < 350 {
		t.Errorf("compared only %d keys", compared)
	}
}
