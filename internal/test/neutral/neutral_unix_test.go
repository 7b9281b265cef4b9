//go:build unix

package neutral

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"
)

// childVariable makes the test binary print its settings.
const childVariable = "TICKETING_TEST_PRINT_SETTINGS"

// signalNames returns the signals that a child must not inherit as ignored.
func signalNames() []string {
	if runtime.GOOS == "linux" {
		return []string{"HUP", "INT", "QUIT", "TSTP", "TTIN", "TTOU"}
	}
	return []string{"HUP", "INT", "QUIT"}
}

// printSettings prints the zone of this process, what its children inherit, and which signals reach them.
func printSettings() {
	fmt.Println(time.Now().Format("-07:00"))
	inherited, _ := exec.Command("sh", "-c", `echo $(umask) $(date +%z) $LANG $LANGUAGE $LC_ALL $LC_TIME`).Output()
	fmt.Print(string(inherited))
	for _, name := range signalNames() {
		// A shell can't trap a signal that was ignored when it started.
		caught, _ := exec.Command("sh", "-c", `trap "echo $0" $0; kill -s $0 $$`, name).Output()
		fmt.Print(string(caught))
	}
}

func TestNothingIsInheritedFromTheShell(t *testing.T) {
	if os.Getenv(childVariable) != "" {
		printSettings()
		return
	}
	want := "+00:00\n0022 +0000 C.UTF-8\n" + strings.Join(signalNames(), "\n")
	for _, setup := range []string{
		"trap '' " + strings.Join(signalNames(), " "),
		"umask 077; export TZ=Pacific/Chatham LANG=de_DE.UTF-8 LANGUAGE=de",
		"umask 000; export TZ=America/St_Johns LC_ALL=C LC_TIME=tr_TR.UTF-8",
	} {
		cmd := exec.Command("sh", "-c", setup+`; exec "$0" -test.run="$1"`, os.Args[0], t.Name())
		cmd.Env = append(os.Environ(), childVariable+"=1")
		got, err := cmd.Output()
		if err != nil || !strings.HasPrefix(string(got), want) {
			t.Errorf("after %s: got %q and %v, want %q", setup, got, err, want)
		}
	}
}
