package main

import (
	"errors"
	"os/exec"
	"strings"
	"testing"
)

// standInSystemctl shows a service with a drop-in.
const standInSystemctl = `#!/bin/sh
case $3 in
  Environment) cat "$DPKG_ROOT/drop-in" ;;
  UnsetEnvironment) echo A ADVERTISE ;;
  EnvironmentFiles) printf '%s (ignore_errors=yes)\n' /etc/ticketing/local.env '/srv/own file' ;;
esac
`

// checkVariables runs a script for a machine with some files, from a shell that has a variable of its own.
func checkVariables(t *testing.T, script []byte, arg string, files map[string]string) (said string, err error) {
	files["run/systemd/system/file"], files["first/systemctl"], files["script"] = "", standInSystemctl, string(script)
	files["drop-in"] += "\n"
	root := newRemoval(t, files).root
	cmd := exec.Command("sh", root+"/script", arg)
	cmd.Env = []string{"DPKG_ROOT=" + root, "PATH=" + root + "/first:/usr/bin:/bin", "TLS_CERT=of-the-admin"}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestAnUpgradeIsRefusedForAVariableWithoutThePrefix(t *testing.T) {
	const local, unit = "etc/ticketing/local.env", "etc/systemd/system/ticketing.service"
	level, levelErr := levelCheck()
	variables, err := variablesCheck()
	err = errors.Join(err, levelErr)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		files map[string]string
		want  string
	}{
		{map[string]string{}, ""},
		{map[string]string{local: "ADVERTISE=unset-by-the-unit"}, ""},
		{map[string]string{local: "CLIENT_TOKENS=secret"}, "Rename it to TICKETING_CLIENT_TOKENS"},
		{map[string]string{local: "LISTEN=secret\nTICKETING_LISTEN=''\n"}, "Rename it to TICKETING_LISTEN"},
		{map[string]string{"srv/own file": " TRACE_SLOW = \"secret\"\r\n"}, "Rename it to TICKETING_TRACE_SLOW_THRESHOLD"},
		{map[string]string{"drop-in": `A=b "TLS_KEY=secret file"`}, "Rename it to TICKETING_TLS_KEY"},
		{map[string]string{"drop-in": `"A=b LISTEN=c" TLS_KEY=a`, local: "TICKETING_TLS_KEY=a"}, ""},
		{map[string]string{"drop-in": "LISTEN=a", local: "LISTEN=\n# TLS_KEY=a\n"}, ""},
		{map[string]string{local: "LOG_LEVEL=debug\nLOG_FORMAT=json\nINSECURE=1\nMAX_WAITERS=5\n"}, ""},
		{map[string]string{local: "LISTEN=a", unit: "ExecStart=/usr/local/bin/ticketing"}, ""},
	} {
		for _, arg := range []string{"upgrade", "2"} {
			said, err := checkVariables(t, preinstall(level, variables), arg, c.files)
			if (err == nil) != (c.want == "") || !strings.Contains(said, c.want) || strings.Contains(said, "secret") {
				t.Errorf("%s with %q: got %v\n%s", arg, c.files[local]+c.files["drop-in"], err, said)
			}
		}
	}
}

func TestAServerThatNeedsTheVariableInsecureIsNotRestarted(t *testing.T) {
	const program = "#!/bin/sh\n[ \"$1 $3 $TICKETING_LISTEN\" = 'check-config --env 127.0.0.1:1' ]\n"
	script, err := variablesCheck()
	if err != nil {
		t.Fatal(err)
	}
	for listen, refuses := range map[string]bool{"127.0.0.1:1": false, ":1": true} {
		said, err := checkVariables(t, script, "settings", map[string]string{
			"usr/bin/ticketing": program, "drop-in": "INSECURE=1 TICKETING_LISTEN=" + listen,
		})
		if (err != nil) != refuses || strings.Contains(said, "TICKETING_INSECURE") != refuses {
			t.Errorf("%s: got %v\n%s", listen, err, said)
		}
	}
}
