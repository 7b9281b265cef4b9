//go:build e2e && linux

package deploy

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// usedTrial creates the files of the package's server after it has granted a lock.
const usedTrial = `mkdir -p etc/ticketing var/lib/ticketing/log
	cp "$packaging/ticketing.toml" etc/ticketing; echo yes > etc/ticketing/has-served
	cd var/lib/ticketing; echo 0 > .granted; echo 9 > .level; echo records > log/1; touch lock
	echo '{"node_id": "single server", "began": true}' > node.json`

// trialMachine has a used trial, and the files of node a.
type trialMachine struct {
	testMachine
	node string
}

func nodeFiles(t *testing.T, ids, dataDir string) string {
	s := specOf(ids, TargetSystemd)
	s.Nodes[0].DataDir = dataDir
	return filepath.Join(writeBundle(t, render(t, s, Options{})), "nodes/a")
}

func newTrialMachine(t *testing.T, node string) trialMachine {
	m := trialMachine{newTestMachine(t), node}
	m.shell(usedTrial)
	return m
}

// shell runs lines in the machine's root, and fails the test if one fails. $node has the node's files.
func (m trialMachine) shell(lines string) string {
	m.t.Helper()
	const start = `packaging=$PWD/packaging node=$1; cd "$DESTDIR"; `
	return m.mustRun(nil, "sh", "-exc", start+lines, "sh", m.node)
}

// refuses checks that a command line fails with a message, and changes nothing.
func (m trialMachine) refuses(line, message string) {
	m.t.Helper()
	before := tree(m.t, m.root)
	out := m.shell("! " + line)
	if !strings.Contains(out, message) || tree(m.t, m.root) != before {
		m.t.Errorf("want %q and no change, got\n%s", message, out)
	}
}

const installNode = `sh "$node/install.sh"`

// Each installation is first interrupted at another command, and then repeated.
func TestTrialIsTakenOverOrSetAside(t *testing.T) {
	const setAside = `grep records var/lib/ticketing-trial.*/log/1; test "$(ls -A var/lib/ticketing)" = .granted`
	for name, c := range map[string]struct{ ids, dataDir, want string }{
		"alone":           {"a", defaultDataDir, "cd var/lib/ticketing; ls node.json log/1 .granted"},
		"alone elsewhere": {"a", "/srv/locks", setAside + "; cd srv/locks; ls node.json log/1 .granted"},
		"three":           {"abc", defaultDataDir, "rm var/lib/ticketing/.trial-set-aside; " + setAside},
		"three elsewhere": {"abc", "/srv/locks", setAside + `; rm srv/locks/.trial-set-aside; test "$(ls -A srv/locks)" = .granted`},
	} {
		node := nodeFiles(t, c.ids, c.dataDir)
		for _, command := range []string{"cp", "find", "mv", "touch"} {
			t.Run(name+"/"+command, func(t *testing.T) {
				t.Parallel()
				m := newTrialMachine(t, node)
				out := m.shell(fmt.Sprintf(`mkdir bin
					printf '#!/bin/sh\n%%s "$@"\ncase "$*" in *"$DESTDIR"*) exit 1; esac' "$(command -v %[1]s)" > bin/%[1]s
					chmod +x bin/*
					PATH=$PWD/bin:$PATH %[2]s || %[2]s`, command, installNode))
				m.shell("grep node_id etc/ticketing/ticketing.toml; test ! -s etc/ticketing/has-served; " + c.want)
				if !strings.Contains(out, "crontab wrap --install --client-file") {
					t.Errorf("no advice for the trial's jobs:\n%s", out)
				}
			})
		}
	}
}

func TestTrialThatLostItsDataKeepsTheSign(t *testing.T) {
	node := nodeFiles(t, "a", defaultDataDir)
	for _, afterwards := range []string{"true", `echo '{"node_id": "single server"}' > var/lib/ticketing/node.json`} {
		m := newTrialMachine(t, node)
		m.shell("find var/lib/ticketing -mindepth 1 -delete; " + afterwards)
		m.shell(installNode + "; test -s etc/ticketing/has-served")
	}
}

func TestTrialStaysIfItCannotBeReplacedSafely(t *testing.T) {
	m := newTrialMachine(t, nodeFiles(t, "a", "/srv/locks"))
	m.refuses("flock var/lib/ticketing/lock "+installNode, "a server still uses")

	m.shell("mkdir -p srv/locks; echo '{}' > srv/locks/node.json")
	m.refuses(installNode, "have the data of a server")

	m.shell(`rm -r srv; printf '#!/bin/sh\necho "ticketing  0.10.0"; echo \047"level":"11"\047' > "$node/ticketing"; chmod +x "$node/ticketing"`)
	m.refuses(installNode, "0.10.0 is too old for this bundle")

	m.shell(`rm "$node/ticketing"; echo "listen = ':5225'" >> etc/ticketing/ticketing.toml`)
	m.refuses(installNode, "a single server with its own settings")
	m.shell("mv etc/ticketing etc/before; " + installNode + "; ls srv/locks/log/1")
}

func TestDataDirectoryThatOverlapsTheTrial(t *testing.T) {
	m := newTrialMachine(t, nodeFiles(t, "a", defaultDataDir+"/a"))
	m.refuses(installNode, "is inside the data directory")

	m.node = nodeFiles(t, "a", "/srv/locks")
	m.shell("mkdir srv; ln -s ../var/lib/ticketing srv/locks; " + installNode + "; ls srv/locks/log/1")
}

func TestPurgeKeepsWhateverIsLeftOfANode(t *testing.T) {
	const purge = `PATH=$PWD/bin:$PATH DPKG_ROOT=$PWD sh "$packaging/scripts/postremove.sh" purge`
	node := nodeFiles(t, "a", defaultDataDir)
	for name, lines := range map[string]string{
		"not started yet": installNode,
		"only keys":       `cp -r "$node/tls" etc/ticketing`,
		"only data":       `echo '{"node_id": "a"}' > var/lib/ticketing/node.json`,
		"a subdirectory":  `mkdir var/lib/ticketing/a; echo '{"node_id": "a"}' > var/lib/ticketing/a/node.json`,
	} {
		m := newTrialMachine(t, node)
		m.shell("mkdir bin; ln -s /bin/true bin/systemctl; " + lines)
		before := tree(t, m.root)
		out := m.shell(purge)
		if tree(t, m.root) != before {
			t.Errorf("%s: the purge has changed files:\n%s", name, out)
		}
	}
}

func TestEachInstallationWarnsOfAPackageThatWouldEraseTheNode(t *testing.T) {
	need.Tool(t, "dpkg-query")
	m := trialMachine{newTestMachine(t), nodeFiles(t, "a", defaultDataDir)}
	for _, status := range []string{"install ok installed", "deinstall ok config-files"} {
		for version, want := range map[string]bool{"0.4.0": true, "0.5.0": false, "0.10.0": false} {
			m.shell(fmt.Sprintf(`mkdir -p var/lib/dpkg
				printf 'Package: ticketing\nStatus: %s\nVersion: %s\nArchitecture: all\n' > var/lib/dpkg/status`, status, version))
			out := m.shell(installNode)
			if strings.Contains(out, "a purge would delete") != want {
				t.Errorf("%s, %s: want a warning: %v\n%s", version, status, want, out)
			}
		}
	}
}
