package machine

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// restartUnitValue returns a setting from one of the units that restart the machine, with its paths below DESTDIR.
func restartUnitValue(t *testing.T, kind, setting string) string {
	t.Helper()
	unit, err := os.ReadFile("../appliance/files/usr/lib/systemd/system/appliance-restart." + kind)
	if err != nil {
		t.Fatal(err)
	}
	value := regexp.MustCompile(setting + `=-?(.*)`).FindSubmatch(unit)[1]
	return strings.ReplaceAll(string(value), "/run/", path("/run")+"/")
}

func TestARestartWaitsUntilItsServiceGivesUp(t *testing.T) {
	t.Setenv("DESTDIR", t.TempDir())
	putFile(t, filepath.Dir(restartRequest)+"/keep", "")
	putFile(t, updateDir+"/keep", "")
	var m Machine
	check := func(err error, want string) {
		t.Helper()
		if got := m.State().Restart; err != nil || got != want {
			t.Fatalf("got %q, %v, want %q", got, err, want)
		}
	}
	check(nil, "")
	for range 2 {
		check(m.RestartInTurn(), "waiting")
		_, err := os.Stat(restartUnitValue(t, "path", "PathExists"))
		check(err, "waiting")
		if err := Updates("0.8.0")(strings.NewReader("")); !errors.Is(err, errRestarting) {
			t.Errorf("an update during the wait got %v", err)
		}
		check(exec.Command("sh", "-c", restartUnitValue(t, "service", "ExecStopPost")).Run(), "failed")
	}

	putFile(t, filepath.Join(updateDir, updateName), "")
	if err := m.RestartInTurn(); err == nil {
		t.Error("a restart may interrupt an update")
	}
}
