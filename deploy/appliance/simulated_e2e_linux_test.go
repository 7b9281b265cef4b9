//go:build e2e

package appliance_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// inside makes a script use the working directory as the appliance's root.
const inside = "export DESTDIR=$PWD PATH=$PWD/stubs:$PATH; "

// simulated is an appliance without qemu: the real setup script, server and configuration service. The
// commands of the operating system only record their arguments.
type simulated struct {
	operator
	powerOff func()
}

func newSimulated(t *testing.T) *simulated {
	dir := t.TempDir()
	// The ports of an appliance are fixed, so it gets a loopback address of its own.
	host := fmt.Sprintf("127.77.%d.%d", rand.N(256), 1+rand.N(254))
	s := &simulated{operator{t, dir, testenv.Program(t), host, testenv.Patience}, func() {}}
	s.must(`mkdir -p stubs dev/disk/by-label run/appliance/volume var/lib/ticketing-update var/lib/ticketing-revoked var/lib/ticketing-backup usr/share/ticketing
		openssl genpkey -algorithm ed25519 | openssl pkey -pubout > usr/share/ticketing/update-key.pem
		for name in mount umount udevadm hostname systemctl journalctl; do
			printf '#!/bin/sh\necho "$*" | tee -a "$DESTDIR/calls"\n' > stubs/$name
		done
		chmod +x stubs/*`)
	ln, err := net.Listen("unix", filepath.Join(dir, "run/appliance-configure"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close(); s.powerOff() })
	go func() {
		for conn, err := ln.Accept(); err == nil; conn, err = ln.Accept() {
			service := s.command(t.Context(), inside+"ticketing on-appliance configure")
			service.Stdin, service.Stdout = conn, conn
			service.Run()
			conn.Close()
		}
	}()
	return s
}

// attach attaches the volume of a bundle. Its archive starts at sector 21, and its size is in sector 20.
func (s *simulated) attach(bundle string) {
	s.must(`iso=dev/disk/by-label/TICKETING; cp ` + bundle + `/nodes/a/appliance.iso $iso
		tail -c +43009 $iso | head -c $(od -An -tu4 -j 41038 -N 4 $iso) > run/appliance/volume/node.tar`)
}

func (s *simulated) boot() {
	s.t.Helper()
	s.bootUntil("as ops status")
}

// bootAfterUpdate boots with data from the last release, to which the appliance can then fall back.
func (s *simulated) bootAfterUpdate() {
	s.t.Helper()
	for _, s.program = range []string{released.Program(s.t, released.Latest), s.program} {
		s.boot()
	}
}

func (s *simulated) bootUntil(script string) {
	s.t.Helper()
	s.powerOff()
	setup, _ := filepath.Abs("files/usr/lib/appliance/setup")
	s.must(inside + "rm -rf calls run/systemd run/*.conf; '" + setup + "'")
	s.serve("--cluster-data-dir var/lib/ticketing")
	s.await("cat server.log; " + script)
}

// serve starts the server with further flags.
func (s *simulated) serve(flags string) {
	s.t.Helper()
	ctx, cancel := context.WithCancel(s.t.Context())
	server := s.command(ctx, inside+"exec ticketing serve --config etc/ticketing/ticketing.toml "+flags+" 2> server.log")
	if err := server.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.powerOff = func() { cancel(); server.Wait() }
}

func TestManageSimulated(t *testing.T) {
	s := newSimulated(t)
	s.render(`time_servers = ["127.0.0.2"]`, "")
	s.attach("first")
	s.boot()
	const services = "cat calls run/systemd/timesyncd.conf.d/* run/appliance-syslog.conf"
	s.must("! as oncall appliance configure locks/nodes/a/appliance.iso", "admin")
	s.must("! as ops appliance configure cluster.toml", "not the appliance.iso")
	s.must("ticketing generate render cluster.toml --out foreign; ! as ops appliance configure foreign/nodes/a/appliance.iso", "another bundle", "Nothing was changed")
	s.must(`edit '1i settings = {namespace = [{prefix = "", clients = ["app"]}, {prefix = "closed/", clients = []}]}'; configure
		! locks/clients/app/acquire.sh closed/key -- true`, "applied: ticketing.toml\n", "denied")
	s.postsToWebhook()
	s.rotateDuringJob(15 * time.Second)
	s.must("cp first/cluster.toml locks/; edit ''; configure; locks/clients/app/acquire.sh closed/key -- true")
	s.must(`grep "$(sha256sum < locks/nodes/a/appliance.iso | cut -c -64)" var/lib/ticketing/audit.jsonl`, "configure-appliance", `"ops"`, `"done"`)
	s.must(`ticketing appliance configure locks/nodes/a/appliance.iso --config etc/ticketing/ticketing.toml`, "already has")
	s.must(`edit 's/127.0.0.2/127.0.0.3/; 1i syslog_server = "tcp://127.0.0.4"\nsettings = {max_waiters = 9, log_level = "debug"}'; configure;`+services,
		"restart the machine to apply: max_waiters\n", "NTP=127.0.0.3\n", `protocol="tcp" target="127.0.0.4" port="514"`, "restart appliance-syslog")
	for _, ca := range []string{"cluster", "service"} {
		for _, step := range []string{"begin", "switch", "finish"} {
			s.must("ticketing generate rotate-ca locks " + ca + " --step " + step + "; configure")
		}
	}
	s.must("cp locks/clients/app/ca.pem first/clients/app/")

	t.Log("the first volume doesn't bring the old files back")
	s.boot()
	s.checkRotated()
	s.must(services, "NTP=127.0.0.3\n", "127.0.0.4", "restart systemd-timesyncd", "restart appliance-syslog", "start ticketing-backup.timer")

	t.Log("nor does one that was attached before an upload, but never installed")
	s.must("ticketing generate renew locks")
	s.attach("locks")
	s.must("ticketing generate renew locks; configure")
	s.boot()
	s.checkRotated()

	t.Log("a volume from another copy of the bundle is refused, and the screen says so")
	s.must("cp -a first diverged; ticketing generate add-client diverged other")
	s.attach("diverged")
	setup, _ := filepath.Abs("files/usr/lib/appliance/setup")
	s.must(inside+"if '"+setup+"' > /dev/null; then exit 1; fi; cat run/appliance/problem; rm -r run/appliance/node", "appliance configure")
	s.must("cmp locks/nodes/a/tokens etc/ticketing/tokens")

	t.Log("a new volume replaces uploaded files")
	s.must("edit 's/debug/warn/'; ticketing generate rotate-token locks app")
	s.attach("locks")
	s.boot()
	s.must("for file in tokens ticketing.toml webhook-url; do cmp locks/nodes/a/$file etc/ticketing/$file; done")

	t.Log("apply stores its files like an upload, and restarts the server for a setting")
	s.must("ticketing generate add-client locks billing; edit 's/max_waiters = 9/max_waiters = 8/'; ticketing apply locks", "billing", "done")
	s.boot()
	s.must("cmp locks/nodes/a/tokens etc/ticketing/tokens; ls var/lib/ticketing/.bundle | grep -c . | grep -x 1; ticketing apply locks", "up to date")

	s.must("! as ops appliance download copy", "no backups yet")
	s.must("as ops snapshot save var/lib/ticketing-backup/monday.snapshot; as ops appliance backups", "\nmonday ")
	s.must("as ops appliance download copy; echo damaged > var/lib/ticketing-backup/friday.snapshot; ! as ops appliance download copy", "invalid snapshot")
	s.must("as ops appliance download - --day Monday | cmp - copy; cmp copy var/lib/ticketing-backup/monday.snapshot")
	s.must(unpackSupport+"cat support/kernel.txt support/log.txt", "_TRANSPORT=kernel", "--unit=systemd-timesyncd")
	s.rejectsUnfinishedUpdate()
	s.must("head -c 20M /dev/zero > zeros; ! as ops appliance update zeros", "invalid update")

	s.inspect()

	t.Log("a new volume revokes a lost admin token, and keeps the locks")
	s.regainAccess()

	t.Log("after a factory reset, the attached volume is in doubt until an apply")
	s.powerOff()
	s.must("rm -r etc/ticketing; find var/lib/ticketing -mindepth 1 ! -name .granted -delete")
	for range 2 {
		s.bootUntil("as ops status | grep 'may accept credentials that were revoked'")
	}
}

func TestSimulatedApplianceTakesARevocationWithoutKeys(t *testing.T) {
	s := newSimulated(t)
	s.render("", "")
	s.attach("first")
	s.bootAfterUpdate()
	s.must("cd locks/admins/ops; ticketing generate pull ../../../pulled --node " + s.host +
		" --cert operator.pem --key operator-key.pem --ca cluster-ca.pem")
	s.must("ticketing generate add-client pulled billing --apply; test ! -e pulled/nodes/a/appliance.iso", "done")

	t.Log("a new collector waits for a restart, but the revocation doesn't")
	s.must(`sed -i '1i otlp_endpoint = "http://` + s.host + `:4318"' pulled/cluster.toml; ticketing generate render pulled`)
	s.must("! ticketing generate remove-client pulled app --apply", "updated node a", "INCOMPLETE", "ticketing.env")
	const isRevoked = "pulled/clients/billing/acquire.sh key -- true && ! first/clients/app/acquire.sh key -- true"
	s.must(isRevoked)
	for _, s.program = range []string{released.Program(t, released.Latest), s.program} {
		s.boot() // with the first ISO
		s.must(isRevoked)
	}

	t.Log("the admin who has the keys makes the ISO")
	s.must("ticketing generate pull locks; configure", "REVOKE   client token app", "restart it to apply: ticketing.env")
	s.attach("locks")
	s.boot()
	s.must("ticketing apply pulled", "up to date")
}

func TestSimulatedApplianceKeepsARevocationFromItsConsole(t *testing.T) {
	s := newSimulated(t)
	s.render("console_changes = true", "")
	s.attach("first")
	s.bootAfterUpdate()
	const functions = `post() {
			sed 's/^/Authorization: Bearer /' locks/admins/ops/admin-token |
				curl -sS --noproxy '*' --cacert locks/admins/ops/ca.pem -H @- -d "$2" "https://$host:5280/api/v1/$1"
		}
		change() {
			base=$(post settings/preview "{\"change\": $1}" | tee -a previews | grep -o '"base":"[^"]*"') || cat previews
			post actions/change-settings "{\"change\": $1, $base, \"reason\": \"a test\"}"
		}
		`
	s.must(functions+`change '{"kind": "add-client", "name": "billing"}'`, `"pending":[],"secret"`)
	s.must(functions+`change '{"kind": "add-receiver", "name": "chat", "url": "http://'$host':5280/livez"}'`, `"pending":[]}`)
	s.must(functions+`change '{"kind": "remove-client", "name": "app"}'`, `"pending":[]}`)
	s.must(functions + `post actions/download-description '{"reason": "a test"}' > download`)

	s.powerOff()
	s.must("ticketing generate pull locks --from download", "REVOKE   client token app")
	const isRevoked = "locks/clients/billing/acquire.sh key -- true && ! first/clients/app/acquire.sh key -- true"
	for _, s.program = range []string{released.Program(t, released.Latest), s.program} {
		s.bootUntil(isRevoked) // with the first ISO
	}

	t.Log("the updated bundle's ISO replaces lost files")
	s.powerOff()
	s.must("rm -r etc/ticketing var/lib/ticketing/.bundle var/lib/ticketing/.descriptions")
	s.attach("locks")
	s.bootUntil(isRevoked)
}

func TestSimulatedApplianceSaysWhatAnOlderISOUndoes(t *testing.T) {
	s := newSimulated(t)
	s.render("", "")
	s.attach("first")
	s.boot()
	uploadInConsole := func(bundle string) string {
		return `sed 's/^/Authorization: Bearer /' locks/admins/ops/admin-token | curl -sS --noproxy '*' --cacert locks/admins/ops/ca.pem \
			-H @- -H 'Content-Type: application/octet-stream' --data-binary @` + bundle + `/nodes/a/appliance.iso \
			"https://$host:5280/api/v1/actions/configure-appliance?reason=test"`
	}

	t.Log("a newer file revokes a token, and brings a company's certificate for the console")
	s.must(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=company -addext subjectAltName=IP:$host \
			-keyout locks/nodes/a/tls/admin-key.pem | tee company.pem > locks/nodes/a/tls/admin.pem
		printf "[console_tls]\nca = '''\n%s\n'''\n" "$(cat company.pem)" >> locks/cluster.toml; ticketing generate render locks
		ticketing generate add-client locks billing; ticketing generate remove-client locks app`)
	s.must(uploadInConsole("locks"), `"done":true`)
	s.must("ticketing locks list --admin https://$host:5280 --credential-file locks/admins/ops/admin-token --ca company.pem")

	s.must(uploadInConsole("first"), `"undoes"`, "to revision 1", `app\" becomes valid`, `billing\" stops working`, "tls/admin.pem")
	s.must("cp -a first diverged; ticketing generate add-client diverged other; "+uploadInConsole("diverged"), "another copy")
	s.must("ticketing generate render cluster.toml --out foreign; "+uploadInConsole("foreign"), "lose contact with its cluster")
	s.must("! as ops appliance configure first/nodes/a/appliance.iso", `"app" becomes valid`, "Nothing was changed", "--replace")
	s.must("locks/clients/billing/acquire.sh key -- true && ! first/clients/app/acquire.sh key -- true")

	s.must("as ops appliance configure --replace first/nodes/a/appliance.iso", `"app" becomes valid`, "applied:")
	s.must(`grep '"done"' var/lib/ticketing/audit.jsonl`, "to revision 1")
	s.must("first/clients/app/acquire.sh key -- true")
}

func TestSimulatedApplianceKeepsARevocationThroughAReset(t *testing.T) {
	s := newSimulated(t)
	s.render("", "")
	s.attach("first")
	s.boot()
	s.must("ticketing generate add-client locks billing; ticketing generate remove-client locks app --apply")

	s.powerOff()
	s.must("rm -r etc/ticketing; find var/lib/ticketing -mindepth 1 -delete")
	s.boot() // with the first ISO
	s.await("! first/clients/app/acquire.sh key --try -- true 2> refusal; grep 'client token' refusal")
	s.must("cat server.log", "the node rejects the client token app")
	s.must("configure", "applied: tokens")
}

func TestSimulatedTrialServesOnlyWithTheTokenFromItsConsole(t *testing.T) {
	s := newSimulated(t)
	setup, _ := filepath.Abs("files/usr/lib/appliance/setup")
	s.must(inside + "ln -s /bin/true stubs/chgrp; '" + setup + "'; cp etc/ticketing/tokens before; '" + setup + "'")
	s.must("cmp before etc/ticketing/tokens")
	s.serve("--data-dir var/lib/ticketing --listen $host:5225 --http-listen $host:5227 --admin-listen $host:5280")

	const curl = "curl --silent --show-error --noproxy '*' --insecure "
	s.await(curl + `--fail --unix-socket "$(find . -name 'admin-*.sock')" -X POST http://localhost/api/v1/session/code > code`)
	s.must(curl+"https://$host:5280/api/v1/trial-token -w '%{http_code}'", "401")
	code, err := s.try(`cut -d '"' -f 4 code`)
	if err != nil {
		t.Fatal(err)
	}
	s.saveTrialToken(strings.TrimSpace(code))

	s.await("TICKETING_TOKEN=$(cat trial-token) ticketing run order-42 --addr $host:5225 -- true")
	s.must("! ticketing run order-42 --addr $host:5225 -- true", "token")
	s.must(curl+`--json '{"key":"order-42"}' http://$host:5227/v1/acquire -w '%{http_code}'`, "401")
	s.must("! grep -f trial-token server.log")
}

// postsToWebhook turns the webhook on. The receiver rejects the post, which status must show.
func (s *simulated) postsToWebhook() {
	receiver := httptest.NewServer(http.NotFoundHandler())
	s.t.Cleanup(receiver.Close)
	s.must("echo "+receiver.URL+" > locks/webhook-url; edit ''; configure", "applied: ticketing.toml, webhook-url\n")
	s.await("as ops status | grep 'WARNING: .*notification.*HTTP status 404'")
}

// rejectsUnfinishedUpdate sends only the start of a large file of zeros.
func (s *simulated) rejectsUnfinishedUpdate() {
	body, upload := io.Pipe()
	defer upload.Close()
	defer time.AfterFunc(s.timeout, func() { upload.Close() }).Stop()
	go upload.Write(make([]byte, 64<<10))
	token, _ := os.ReadFile(filepath.Join(s.dir, "locks/admins/ops/admin-token"))
	request, _ := http.NewRequest(http.MethodPost, "https://"+s.host+":5280/api/v1/actions/install-update?reason=test", body)
	request.ContentLength = 500 << 20
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	request.Header.Set("Content-Type", "application/octet-stream")
	response, err := (&http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}).RoundTrip(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusBadRequest {
		s.t.Errorf("an update of zeros: got %s", response.Status)
	}
}
