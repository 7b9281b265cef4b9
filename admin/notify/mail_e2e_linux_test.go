//go:build e2e

package notify

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const eximConfig = `
exim_path = %[6]s
exim_user = %[2]d
exim_group = %[3]d
keep_environment =
primary_hostname = relay.test
spool_directory = %[1]s/spool
log_file_path = %[1]s/spool/%%slog
local_interfaces = 127.0.0.1
daemon_smtp_ports = %[4]d : %[5]d
tls_on_connect_ports = %[5]d
tls_certificate = %[1]s/cert.pem
tls_privatekey = %[1]s/key.pem
auth_advertise_hosts = ${if eq{$tls_in_cipher}{}{}{*}}
acl_smtp_rcpt = accept
queue_only = true
received_header_text = Received: with $received_protocol

begin authenticators
%[7]s
`

const (
	eximPassword = "pa55/w0rd"
	eximLogin    = "me:pa55%2Fw0rd@"
	eximPlain    = "PLAIN:\ndriver = plaintext\nserver_prompts = :\nserver_condition = ${if eq{$auth3}{" + eximPassword + "}}"
	eximOldLogin = "LOGIN:\ndriver = plaintext\nserver_prompts = User : Password\nserver_condition = ${if eq{$auth2}{" + eximPassword + "}}"
)

// exim is a real mail server on loopback, which keeps each mail in its queue. Its certificate is self-signed, for example.com
// and 127.0.0.1.
type exim struct {
	t             *testing.T
	program, dir  string
	port, tlsPort int
	ca            *x509.CertPool
	http.RoundTripper
}

func startExim(t *testing.T, authenticator string) *exim {
	e := &exim{t: t, program: need.Tool(t, "exim4"), port: testenv.FreePort(t), tlsPort: testenv.FreePort(t), ca: x509.NewCertPool()}
	dir, err := os.MkdirTemp("/tmp", "exim") // Exim gives up root, and could not enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	e.dir = dir
	t.Cleanup(func() { os.RemoveAll(dir) })

	donor := httptest.NewTLSServer(nil)
	donor.Close()
	e.ca.AddCert(donor.Certificate())
	key, err := x509.MarshalPKCS8PrivateKey(donor.TLS.Certificates[0].PrivateKey)
	const nobody = 65534
	user, group := cmp.Or(os.Getuid(), nobody), cmp.Or(os.Getgid(), nobody)
	for name, content := range map[string][]byte{
		"cert.pem":  pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: donor.Certificate().Raw}),
		"key.pem":   pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		"exim.conf": fmt.Appendf(nil, eximConfig, dir, user, group, e.port, e.tlsPort, e.program, authenticator),
	} {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), content, 0o600), os.Chmod(filepath.Join(dir, name), 0o644))
	}
	err = errors.Join(err, os.Chown(dir, user, group))
	if err != nil {
		t.Fatal(err)
	}

	server := testcluster.Run(t, e.command("-bdf"))
	testenv.Await(t, "Exim's start", func() bool {
		if server.Exited() {
			t.Fatal(server.Log())
		}
		log, _ := os.ReadFile(filepath.Join(dir, "spool", "mainlog")) // it may not exist yet
		return strings.Contains(string(log)+server.Log(), "daemon started")
	})
	return e
}

func (e *exim) command(args ...string) *exec.Cmd {
	return exec.Command(e.program, append([]string{"-C", filepath.Join(e.dir, "exim.conf")}, args...)...)
}

// DialContext lets each host name lead to Exim.
func (e *exim) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	_, port, _ := net.SplitHostPort(address) // the dial fails without one
	return new(net.Dialer).DialContext(ctx, network, "127.0.0.1:"+port)
}

// mails returns the queue, as Exim would pass it on.
func (e *exim) mails() map[string]letter {
	files, _ := filepath.Glob(filepath.Join(e.dir, "spool", "input", "*-H")) // the pattern is valid
	all := map[string]letter{}
	for _, file := range files {
		id := strings.TrimSuffix(filepath.Base(file), "-H")
		message, err := e.command("-Mvc", id).Output()
		if err != nil {
			e.t.Fatal(err)
		}
		all[id] = readMail(e.t, message)
	}
	return all
}

func TestEximReceivesMailWithEachKindOfTLSAndLogin(t *testing.T) {
	t.Parallel()
	plain, old := startExim(t, eximPlain), startExim(t, eximOldLogin)
	for _, c := range []struct {
		server  *exim
		address string
		hasCA   bool
		want    string // Exim's name for the protocol, or the error
	}{
		{plain, "smtp://relay.example", false, "with esmtps"},
		{plain, "smtp://" + eximLogin + "localhost", false, "with esmtpsa"},
		{plain, "smtp://" + eximLogin + "example.com", true, "with esmtpsa"},
		{plain, "smtps://" + eximLogin + "example.com", true, "with esmtpsa"},
		{old, "smtp://" + eximLogin + "example.com", true, "with esmtpsa"},
		{plain, "smtp://" + eximLogin + "example.com", false, "start TLS: tls: failed to verify certificate"},
		{plain, "smtps://example.com", false, "start TLS: tls: failed to verify certificate"},
		{plain, "smtp://" + eximLogin + "relay.example", true, "start TLS: tls: failed to verify certificate"},
		{plain, "smtp://me:wrong@example.com", true, "log in: SMTP status 535"},
	} {
		port := c.server.port
		if strings.HasPrefix(c.address, "smtps:") {
			port = c.server.tlsPort
		}
		target := mailReceiver(fmt.Sprintf("%s:%d", c.address, port), "ops@example.com")
		if c.hasCA {
			target.CA = c.server.ca
		}
		message, _ := encodeMail(batch{ID: "ID", Events: []event{{Phase: opens, Text: "größe\n.\nend"}}}, target, Origin{Cluster: "orders"})
		answer, err := post(t.Context(), c.server, target, message)
		if err != nil {
			if !strings.HasPrefix(err.Error(), c.want) {
				t.Errorf("%+v: got %v", c, err)
			}
			continue
		}

		got := c.server.mails()[strings.TrimPrefix(answer.Body, "OK id=")]
		isWhole := got.subject == "[Ticketing orders] größe" && strings.HasPrefix(got.text, "größe\n.\nend\n")
		if !isWhole || !strings.HasPrefix(got.Get("Received"), c.want+";") {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestAServerMailsAFailedJobToExim(t *testing.T) {
	t.Parallel()
	e := startExim(t, eximPlain)
	c := testcluster.Start(t, testcluster.Options{Size: 1})
	n := c.Leader()
	text, err := os.ReadFile(n.Config)
	text = fmt.Appendf(text, "\n[[webhook.receiver]]\nname = 'ops'\nformat = 'email'\nurl_file = 'url'\nto = ['ops@example.com']\n"+
		"ca_file = '%s/cert.pem'\n", e.dir)
	address := fmt.Appendf(nil, "smtp://%s127.0.0.1:%d", eximLogin, e.port)
	err = errors.Join(err, os.WriteFile(n.Config, text, 0o600), os.WriteFile(filepath.Join(n.Dir, "url"), address, 0o600))
	err = errors.Join(err, syscall.Kill(n.PID(), syscall.SIGHUP))
	if err != nil {
		t.Fatal(err)
	}

	trial := n.Command("webhook", "test")
	if trial.Code != 0 || !strings.Contains(trial.Output, "ops (email): accepted: SMTP status 250") {
		t.Errorf("got %+v", trial)
	}
	run := c.Command("run", "report", "--overdue", "1h", "--", "false")
	if run.Code != 1 {
		t.Fatalf("got %+v", run)
	}
	testenv.Await(t, "the mail about the job", func() bool {
		for _, m := range e.mails() {
			if strings.Contains(m.subject, `job "report": failed with exit code 1`) {
				return true
			}
		}
		return false
	})
	status := n.Command("status").Output
	if !strings.Contains(status, "ops (email); no heartbeat") || strings.Contains(status+n.Log(), "w0rd") {
		t.Errorf("the status is:\n%s\nand the log:\n%s", status, n.Log())
	}
}
