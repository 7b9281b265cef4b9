//go:build e2e

package deploycmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/test/released"
)

// The last release has generated and installed the server. Later installers tell the truth about restarts
// and about older revisions.
func TestInstallersOnAServerOfTheLastRelease(t *testing.T) {
	t.Parallel()
	const server, web = "ssh root@a.example.com ", "ssh root@web.example.com "
	h := newHosts(t, "a.example.com", "web.example.com")
	h.installProgram()
	want := func(out, text string, isThere bool) {
		t.Helper()
		if strings.Contains(out, text) != isThere {
			t.Errorf("contains %q: want %v in\n%s", text, isThere, out)
		}
	}
	fails := func(line, text string) {
		t.Helper()
		out, err := h.try(line)
		if err == nil {
			t.Errorf("%s: no error", line)
		}
		want(out, text, true)
	}

	h.run("cp " + released.Program(t, released.Latest) + ` old
		./old generate init locks --host a.example.com --target systemd --client app --client gone
		cp -r locks/nodes/a node && cp old node/ticketing
		tar -c node | ` + server + `'tar -x && node/install.sh --start && rm -r node'`)
	h.await("locks/clients/app/acquire.sh k -- echo works", "works")
	h.run("ticketing acquire held --lease 250s --addr a.example.com:5225 --ca locks/clients/app/ca.pem --token-file locks/clients/app/token")

	h.run("ticketing generate render locks")
	h.run("ticketing generate installer locks a | " + server + "sh -s -- --restart")
	h.await("ticketing apply locks", "up to date")

	fails("script -qec 'ticketing generate installer locks a' /dev/null < /dev/null", "not printed on a terminal")
	want(h.run("umask 022; ticketing generate installer locks --client app > web.sh; stat -c %a web.sh"), "600", true)
	fails(web+"setarch linux32 sh < web.sh", "but this machine is")
	h.run(web + "sh < web.sh")
	fails(web+"ticketing acquire held --lease 30s --try --client-file /etc/ticketing-client/app.json", "held")
	want(h.run("env -i PATH=/usr/bin:/bin locks/clients/app/acquire.sh k -- echo as under cron"), "as under cron", true)

	h.run("cp -rp locks older && ticketing generate remove-client locks gone --apply")
	want(h.run("ticketing generate installer older a --no-program | "+server+"sh"+withReplace), "becomes valid: the token of the client gone", true)
	h.await("older/clients/gone/acquire.sh k -- echo works", "works")

	const install = "ticketing generate installer locks a --no-program | " + server + "sh"
	h.run("ticketing generate add-client locks billing --prefix billing/")
	want(h.run(install), "restart", false)
	h.await("locks/clients/billing/acquire.sh billing/k -- echo works", "works")
	h.run("printf '[node.settings]\\nmax_waiters = 7\\n' > setting && sed -i -e '/^hosts/r setting' locks/cluster.toml")
	h.run("ticketing generate render locks")
	want(h.run(install), "A restart is due", true)
}

// An edited node of the last release is upgraded, rolled back and upgraded again. It keeps its edits and what it has received.
func TestInstallersUpgradeAndRollBackAnEditedNode(t *testing.T) {
	t.Parallel()
	const server = "ssh root@a.example.com "
	const users = server + "./new admin credential %s --file /etc/ticketing/admin-credentials"
	h := newHosts(t, "a.example.com")
	h.installProgram()
	install := func(flags string) {
		t.Helper()
		h.exits(0, "ticketing generate installer locks a "+flags+" | "+server+"sh -s -- --restart")
		h.exits(0, server+"ticketing check-config /etc/ticketing/ticketing.toml", "debug", "billing/")
		h.await("locks/clients/billing/acquire.sh billing/k -- echo works", "works")
		h.exits(1, server+"grep gone /etc/ticketing/tokens")
		h.exits(exitcode.Error, fmt.Sprintf(users, "remove guest"), "not found") // the file has only the entry that removes it
	}

	h.run("cp " + released.Program(t, released.Latest) + ` old
		./old generate init locks --host a.example.com --target systemd --client app --client gone
		./old generate installer locks a | ` + server + `sh
		echo "sed -i '1i log_level = \"debug\"' /etc/ticketing/ticketing.toml" | ` + server + `sh
		./old generate add-client locks billing --prefix billing/
		./old generate add-admin locks guest --role viewer
		./old generate remove-client locks gone --apply
		` + server + "'cat > new && chmod +x new' < /usr/local/bin/ticketing")

	h.exits(0, fmt.Sprintf(users, "list"), "guest")
	h.exits(0, fmt.Sprintf(users, "remove guest"))
	h.exits(exitcode.Error, fmt.Sprintf(users, "remove guest"), "not found")

	h.run("ticketing generate render locks")
	install("")
	install("--program old")
	install("--no-program")
	install("")
}

// An admin copies the data of the last release, tries this version, and puts the copy back.
func TestInstallersAnnounceTheGracePeriodOfAnOutdatedCopy(t *testing.T) {
	t.Parallel()
	const server, announcement = "ssh root@a ", "expect a grace period at the next start: the data is older"
	h := newHosts(t, "a")
	h.installProgram()
	old := released.Program(t, released.Latest)
	h.run("cp " + old + ` old; ./old generate init locks --host a --target systemd --client app
		scp old root@a:/usr/local/bin/ticketing
		./old generate installer locks a --no-program | ` + server + "sh")
	h.accepts("locks", "app")
	h.run(server + "'systemctl stop ticketing && cp -a /var/lib/ticketing copy && systemctl start ticketing'")

	// A node's directory with a program installs like an installer, and is cheaper to pack.
	h.run(`ticketing generate render locks
		tar -C locks/nodes -c a | ` + server + "tar -x")
	wantAnnouncements := func(program, option string, want int) string {
		t.Helper()
		out := h.run("scp " + program + " root@a:a/ticketing; " + server + "a/install.sh " + option)
		if strings.Count(out, "grace period") != want || strings.Count(out, announcement) != want {
			t.Fatalf("%s %s: want %d announcements in\n%s", program, option, want, out)
		}
		return out
	}
	const today = "/usr/local/bin/ticketing"
	wantAnnouncements(today, "--restart", 0)
	h.accepts("locks", "app")

	h.run(server + "'systemctl stop ticketing && find /var/lib/ticketing -mindepth 1 -delete && cp -a copy/. /var/lib/ticketing'")
	wantAnnouncements(today, "--check", 1)
	wantAnnouncements(today, "--restart", 1)
	h.await("ticketing status --bundle locks || true", "no locks are granted for")
}
