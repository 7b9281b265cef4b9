package crontabcmd

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/crontabcmd/crontab"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

// inShell returns the output and the exit code of a crontab's command.
func inShell(t *testing.T, shell, command string) string {
	t.Helper()
	cmd := exec.Command(need.Tool(t, shell), "-c", strings.ReplaceAll(command, `\%`, "%"))
	cmd.Dir, cmd.Env = t.TempDir(), []string{"PATH=/usr/bin:/bin", "HOME=/", "A=abc"}
	out, _ := cmd.CombinedOutput() // the exit code shows each error
	return fmt.Sprintf("%q, exit code %d", out, cmd.ProcessState.ExitCode())
}

// dashFinding returns the finding about dash for a crontab, or nil.
func dashFinding(t *testing.T, text string) *crontab.Finding {
	t.Helper()
	for _, f := range parsedCrontab(t, dashMachine(), text+"\n").Check(crontab.CheckOptions{}) {
		if strings.Contains(f.Problem, "the shell is dash") {
			return &f
		}
	}
	return nil
}

func TestCheckNoticesWhereTheRealDashDiffersFromBash(t *testing.T) {
	t.Parallel()
	problems := []string{
		`[ "$(date +\%d -d tomorrow)" == "01" ] || echo ran`, "test a == a && echo ran", "command test a == a",
		"if [ ! a == b ]; then echo ran; fi", `[ -d / -a \( a '==' a \) ]`, "test -d /missing || [ a = a -o a == b ]",
		"[ -v A ]", "[ ! -a /missing ]", "[ -n a -a -v A ]", "echo $([ a == a ] && echo ran)", "echo `test a == a`",
		"test -d / && [[ -d / ]]", "false || source /dev/null", `(( $(date +\%s) > 1 ))`, "let a=1", "pushd /",
		"for ((i = 0; i < 1; i++)); do echo ran; done", "function f { echo ran; }; f", "a=(1 2)", "A+=d",
		"cat <<< a", "cat <(echo a)", "echo a |& cat", "echo a >& log", "ls / | grep -q missing &>/dev/null && echo ran",
		"echo ${A:1:1}", `echo "${A/a/b}"`, "echo ${A^^}", "echo ${!A}", "echo ${B:-${A[0]}}",
		`[ $((10#$(date +\%d) \% 1)) = 0 ]`, "echo $((2 ** 3))", "echo $((i++))", "printf -v a b", "trap : SIGTERM",
		`[ -n "$HOSTNAME" ] && echo ran`, "[ $UID -ge 0 ]",
	}
	notes := []string{
		"echo $((RANDOM + 1 > 1 || RANDOM > 0))", "echo ${UID}", "echo a{b,c}", "echo {1..3}", "echo -e a", "true & disown",
	}
	same := []string{
		"[ a = a ]", "[ == = == ]", "[ a != == ]", "[ -v = -v ]", "[ -d / -a -d / ]", "[ a -o b ]", "[ -v ]", "echo a == b",
		"/usr/bin/test a == a", "env test a == a", "bash -c '[ a == a ] && echo {a,b}'", "awk 'BEGIN { print 1 == 1 }'",
		`echo '${A:1} $RANDOM {a,b}' "{a,b} <<< |&" \$UID`, `echo ${A:-a/b} ${A#a} ${A\%c} ${#A} ${B:+a,b}`,
		"((echo a) && (echo b))", "echo a >&2 2>&1", "echo $((1 - -1)) $((A_RANDOM + 1))", "HOSTNAME=a; echo $HOSTNAME",
		"find / -maxdepth 0 -exec echo {} +", "echo source let a+=b", "{ echo a,b; }", "trap : TERM", "echo -n a",
		"d10=08; echo $((${d10#0} + 1))", "set -- 08; echo $((${1#0} + 1))", `printf '\%s\%\%(ok)' 5`,
		"SHELL=/bin/bash flock file -c '[ a == a ]'", "env SHELL=/bin/bash flock file -c 'source /dev/null'",
	}

	for _, group := range []struct {
		commands        []string
		differs, isNote bool
	}{{problems, true, false}, {notes, true, true}, {same, false, false}} {
		for _, command := range group.commands {
			dash, bash := inShell(t, "dash", command), inShell(t, "bash", command)
			if (dash != bash) != group.differs {
				t.Errorf("%s: dash gives %s, and bash %s", command, dash, bash)
			}

			entry := "@daily " + command
			wrapped, _, _ := wrappedText(t, dashMachine(), entry+"\n", crontab.Options{})
			for _, text := range []string{entry, wrapped} {
				got := dashFinding(t, text)
				if (got != nil) != group.differs || got != nil && got.IsNote != group.isNote {
					t.Errorf("%s: got %+v", text, got)
				}
			}
			if got := dashFinding(t, "SHELL=/bin/bash\n"+entry); got != nil {
				t.Errorf("%s: got %+v with bash", command, got)
			}
		}
	}
}

func TestTheCureForABashismNamesTheShellThatRunsIt(t *testing.T) {
	for text, want := range map[string]string{
		"@daily [ a == a ]":                                 "Write = instead, or set SHELL=/bin/bash",
		"@daily flock file -c '[ a == a ]'":                 "set SHELL=/bin/bash",
		"SHELL=/bin/bash\n@daily nice sh -c '[ a == a ]'":   "with bash -c",
		"SHELL=/bin/bash\n@daily RUN k -- sh -c '[ -v a ]'": "with bash -c",
		"@daily RUN k -- nice sh -c '[ -v a ]'":             "with bash -c",
	} {
		if got := dashFinding(t, text); got == nil || !strings.Contains(got.Cure, want) {
			t.Errorf("%s: got %+v", text, got)
		}
	}
}

func TestAnEntryThatDashCannotRunGetsAProblemAndNoCorrection(t *testing.T) {
	file := parsedCrontab(t, dashMachine(), `0 0 * * * [ "$(date +\%d -d tomorrow)" == "01" ] && job`+"\n")
	wrapped, notes, err := file.Wrap(crontab.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, findings := range [][]crontab.Finding{notes, file.Check(crontab.CheckOptions{})} {
		if len(findings) != 1 || findings[0].IsNote || !strings.Contains(findings[0].Problem, "== in a test") {
			t.Errorf("got %s", findingsText(findings))
		}
	}
	if declared, _ := wrapped.Declared(); len(declared) != 1 || declared[0].Caveat != "" {
		t.Errorf("declared %+v", declared)
	}
}
