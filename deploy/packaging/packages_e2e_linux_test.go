//go:build dist

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/deploy/internal/notices"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// older builds packages with a lower version, and returns their directory.
func older(t *testing.T) string {
	t.Helper()
	r := &release{version: "0.0.1", date: time.Unix(0, 0), out: t.TempDir(), work: t.TempDir()}
	tool(t, "cp", built(t, "-linux-"+runtime.GOARCH), r.program(runtime.GOARCH))
	tool(t, "cp", built(t, "-notices.txt"), r.noticesFile())
	err := errors.Join(r.documents(), r.packagedFiles(), r.pack("deb", runtime.GOARCH), r.pack("rpm", runtime.GOARCH))
	if err != nil {
		t.Fatal(err)
	}
	return r.out
}

func TestLintianAcceptsTheDebianPackage(t *testing.T) {
	tool(t, "lintian", "--fail-on", "error,warning", "--allow-root", built(t, "_"+runtime.GOARCH+".deb"))
}

func TestPackagesHaveTheNotices(t *testing.T) {
	want := tool(t, "cat", built(t, "-notices.txt"))
	for _, part := range []string{"The Go Authors", "github.com/hashicorp/raft@", "Mozilla Public License, version 2.0", "preact "} {
		if !strings.Contains(want, part) {
			t.Errorf("the notices lack %q", part)
		}
	}

	root := t.TempDir()
	tool(t, "dpkg-deb", "--extract", built(t, "_"+runtime.GOARCH+".deb"), root)
	if tool(t, "cat", root+notices.Path) != want {
		t.Error("the Debian package has other notices")
	}
	licenses := tool(t, "rpm", "--query", "--package", "--licensefiles", built(t, "."+rpmArch[runtime.GOARCH]+".rpm"))
	if !strings.Contains(licenses, notices.Path) {
		t.Errorf("the RPM package has the licenses %q, want also %s", licenses, notices.Path)
	}
}

// The RPM packages have the files of the Debian packages, except for those with another place on each system.
func TestRPMPackagesMatchTheDebianPackages(t *testing.T) {
	common := func(list string) (files []string) {
		for file := range strings.FieldsSeq(list) {
			file = strings.TrimPrefix(file, ".")
			own := strings.Contains(file, "/zsh/") || strings.Contains(file, "/doc/") || strings.Contains(file, "/licenses/") || strings.Contains(file, "/lintian/")
			if strings.HasPrefix(file, "/usr/") && !strings.HasSuffix(file, "/") && !own {
				files = append(files, file)
			}
		}
		slices.Sort(files)
		return files
	}
	for _, arch := range architectures {
		deb, rpm := built(t, "_"+arch+".deb"), built(t, "."+rpmArch[arch]+".rpm")
		want, got := common(tool(t, "dpkg-deb", "--contents", deb)), common(tool(t, "rpm", "--query", "--package", "--list", rpm))
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", arch, got, want)
		}
		const format = "%{NAME} %{ARCH} %{LICENSE} %{OS}"
		if got, want := tool(t, "rpm", "--query", "--package", "--queryformat", format, rpm), "ticketing "+rpmArch[arch]+" Apache-2.0 linux"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		tool(t, "rpm", "--checksig", "--nosignature", rpm)
	}
}

// The packages install a server that keeps its locks and its configuration over upgrades and removals.
func TestPackageOnASingleServer(t *testing.T) {
	old := older(t)
	for i, format := range []struct{ name, install, remove, purge string }{
		{"deb", "dpkg --install %s < /dev/null", "dpkg --remove ticketing", "dpkg --purge ticketing"},
		{"rpm", "rpm --upgrade --nodeps %s", "rpm --erase ticketing", ""}, // RPM can't purge
	} {
		t.Run(format.name, func(t *testing.T) {
			m := boot(t, format.name, fmt.Sprintf("10.78.0.%d", 11+i))
			for _, dir := range []string{old, "../../build/dist"} {
				found, err := filepath.Glob(dir + "/*[_.]" + map[string]string{"deb": runtime.GOARCH, "rpm": rpmArch[runtime.GOARCH]}[format.name] + "." + format.name)
				if err != nil || len(found) != 1 {
					t.Fatalf("packages in %s: %v %v", dir, found, err)
				}
				tool(t, "cp", found[0], filepath.Join(m.root, "srv", map[bool]string{true: "old", false: "new"}[dir == old]))
			}
			install := func(file string) string { return m.run(fmt.Sprintf(format.install, "/srv/"+file)) }
			refuse := func(file string) string { return m.run("! " + fmt.Sprintf(format.install, "/srv/"+file)) }
			lifecycle(m, install, refuse, format.remove)
			if format.purge == "" {
				return
			}
			m.run(format.purge)
			for _, path := range []string{"/etc/ticketing", "/var/lib/ticketing/log", "/usr/share/ticketing"} {
				if _, err := os.Stat(m.root + path); err == nil {
					t.Errorf("%s exists after the purge", path)
				}
			}
		})
	}
}

// rpmArch has RPM's names for architectures.
var rpmArch = map[string]string{"amd64": "x86_64", "arm64": "aarch64"}

// lifecycle installs, upgrades, removes and reinstalls a package.
func lifecycle(m *machine, install, refuse func(file string) string, remove string) {
	t := m.t
	const config = "/etc/ticketing/ticketing.toml"
	pid := func() string { return m.run("systemctl show --property MainPID --value ticketing") }
	// systemd counts the service as started once its data is open, which is a moment before it grants locks.
	awaitHealthy := func() {
		t.Helper()
		testenv.AwaitWithin(t, timeout, "a healthy server", func() bool {
			out, err := m.command("ticketing status").Output()
			return err == nil && strings.HasPrefix(string(out), "healthy")
		})
	}
	held := func(when string) {
		t.Helper()
		awaitHealthy()
		if out := m.run("ticketing locks show long-job"); !strings.Contains(out, "held") || strings.Contains(out, "not held") {
			t.Errorf("the lock is lost %s:\n%s", when, out)
		}
	}

	out := install("old")
	if !strings.Contains(out, "systemctl enable --now ticketing") || m.command("systemctl is-active --quiet ticketing").Run() == nil {
		t.Errorf("the installation must not start the server, but say how:\n%s", out)
	}
	if out := m.run("systemd-analyze verify ticketing.service"); strings.Contains(out, "ticketing") {
		t.Errorf("systemd-analyze verify: %s", out)
	}
	m.run("systemd-analyze security --threshold=20 ticketing.service")
	m.run("systemctl enable --now ticketing")
	awaitHealthy()
	m.run("! ticketing acquire long-job --lease 250s")
	m.run("ticketing acquire long-job --lease 250s" + withToken)
	const tokenFiles = "cd /etc/ticketing && sha256sum local-client.json local-tokens && stat -c '%U %G %a' local-client.json local-tokens"
	token := m.run(tokenFiles)
	if !strings.HasSuffix(token, "root root 600\nroot ticketing 640\n") {
		t.Errorf("got the files\n%s", token)
	}

	// Only a first installation serves HTTP. Without its file, this one is like an upgraded one.
	const findHTTP = "grep ' 0100007F:146B 00000000:0000 0A ' /proc/net/tcp" // a listener on 127.0.0.1:5227
	m.run(findHTTP)
	m.run("rm /etc/ticketing/ticketing.http-listen")

	// An upgrade is refused while the next start would fail for a variable.
	before := pid()
	m.run(`mkdir /etc/systemd/system/ticketing.service.d
printf '[Service]\nEnvironment="TLS_KEY=a b"\n' > /etc/systemd/system/ticketing.service.d/old.conf
echo LISTEN=:5225 > /etc/ticketing/local.env && systemctl daemon-reload`)
	out = refuse("new")
	if !strings.Contains(out, "TICKETING_TLS_KEY") || !strings.Contains(out, "TICKETING_LISTEN") || pid() != before {
		t.Errorf("with old variables, the upgrade has printed:\n%s", out)
	}
	m.run("rm -r /etc/systemd/system/ticketing.service.d /etc/ticketing/local.env && systemctl daemon-reload")

	// An upgrade restarts the server, and asks no questions about an edited configuration.
	m.run("echo '# edited' >> " + config)
	if out := install("new"); pid() == before {
		t.Errorf("the old version is still running after the upgrade:\n%s", out)
	}
	m.run("systemctl is-active ticketing && grep edited " + config)
	held("after the upgrade")
	m.run("if " + findHTTP + "; then exit 1; fi")

	// A minimal Debian has no program kill.
	m.run("rm /bin/kill; systemctl reload ticketing")

	// systemd restarts a server that hangs.
	m.run(`mkdir /run/systemd/system/ticketing.service.d
printf '[Service]\nWatchdogSec=2\n' > /run/systemd/system/ticketing.service.d/test.conf
systemctl daemon-reload && systemctl restart ticketing`)
	before = pid()
	m.run("kill -STOP " + before)
	testenv.AwaitWithin(t, timeout, "the watchdog", func() bool { return pid() != before && m.command("ticketing status").Run() == nil })
	held("after a hang")

	m.run(remove)
	if m.command("pgrep ticketing").Run() == nil {
		t.Error("the server runs after the removal")
	}
	m.run("test -e /var/lib/ticketing/node.json && grep edited " + config)
	install("new")
	m.run("systemctl start ticketing")
	held("after a removal")
	if got := m.run(tokenFiles); got != token {
		t.Errorf("the client token has changed: got\n%swant\n%s", got, token)
	}
	m.run("if " + findHTTP + "; then exit 1; fi")
}

// The nodes of a generated cluster run on top of the package. If all are upgraded at the same moment, only
// one restarts at a time.
func TestPackageOnACluster(t *testing.T) {
	dir := t.TempDir()
	program := built(t, "-linux-"+runtime.GOARCH)
	tool(t, program, "generate", "init", "--out", dir+"/cluster.toml", "--name", "shop", "--target", "deb",
		"--host", "10.78.0.1", "--host", "10.78.0.2", "--host", "10.78.0.3")
	tool(t, program, "generate", "render", dir+"/cluster.toml", "--out", dir+"/shop")
	var nodes []*machine
	for i, id := range []string{"a", "b", "c"} {
		m := boot(t, id, fmt.Sprintf("10.78.0.%d", i+1))
		tool(t, "cp", built(t, "_"+runtime.GOARCH+".deb"), m.root+"/srv/ticketing.deb")
		tool(t, "cp", "-r", dir+"/shop/nodes/"+id, m.root+"/srv/node")
		m.run("dpkg --install /srv/ticketing.deb && /srv/node/install.sh --start")
		nodes = append(nodes, m)
	}
	testenv.AwaitWithin(t, timeout, "a healthy cluster", func() bool { return nodes[0].command("ticketing status").Run() == nil })

	upgrades := make(chan string)
	for _, m := range nodes {
		go func() {
			out, err := m.command("dpkg --install /srv/ticketing.deb < /dev/null").CombinedOutput()
			upgrades <- fmt.Sprintf("%v\n%s", err, out)
		}()
	}
	for range nodes {
		if out := <-upgrades; strings.Contains(out, "restart is due") {
			t.Error(out)
		}
	}
	type restart struct{ stopped, ready int } // in microseconds, by the clock that all machines share
	var restarts []restart
	for _, m := range nodes {
		var r restart
		out := m.run("systemctl show --property ActiveExitTimestampMonotonic --property ActiveEnterTimestampMonotonic ticketing | sort -r | cut -d= -f2")
		if _, err := fmt.Sscan(out, &r.stopped, &r.ready); err != nil || r.stopped == 0 {
			t.Fatalf("no restart: %v %s", err, out)
		}
		restarts = append(restarts, r)
	}
	slices.SortFunc(restarts, func(a, b restart) int { return a.stopped - b.stopped })
	for i := range restarts[1:] {
		if restarts[i+1].stopped < restarts[i].ready {
			t.Errorf("two nodes were down at the same time: %v", restarts)
		}
	}
}
