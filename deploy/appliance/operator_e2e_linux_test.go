//go:build e2e || appliance

package appliance_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// operator manages a cluster of one appliance from a shell. The same steps run with and without qemu.
type operator struct {
	t                  *testing.T
	dir, program, host string
	timeout            time.Duration // of each step
}

// render creates the bundle "locks" with further lines for cluster.toml, and its copy "first".
func (o *operator) render(top, node string) {
	o.t.Helper()
	o.must(fmt.Sprintf(`cat > cluster.toml << END
name = "locks"
target = "appliance"
%s
client = [{name = "app"}]
admin = [{name = "ops", role = "admin"}, {name = "oncall", role = "operator"}]
[[node]]
id = "a"
hosts = ["$host"]
%s
END
ticketing generate render cluster.toml && cp -a locks first`, top, node))
}

const functions = `
as() { user=$1; shift; ticketing "$@" --admin "https://$host:5280" --credential-file "locks/admins/$user/admin-token" --ca locks/admins/ops/ca.pem; }
configure() { as ops appliance configure locks/nodes/a/appliance.iso; }
edit() { sed -i "$1" locks/cluster.toml; ticketing generate render locks/cluster.toml --out locks; }
`

func (o *operator) command(ctx context.Context, script string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", "-ec", functions+script)
	cmd.Dir, cmd.SysProcAttr = o.dir, &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.Env = append(os.Environ(), "host="+o.host, "XDG_RUNTIME_DIR="+o.dir, "TICKETING="+o.program, "PATH="+filepath.Dir(o.program)+":"+os.Getenv("PATH"))
	return cmd
}

func (o *operator) try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(o.t.Context(), o.timeout)
	defer cancel()
	out, err := o.command(ctx, script).CombinedOutput()
	return string(out), err
}

// must runs a script, which must succeed and print some texts.
func (o *operator) must(script string, wants ...string) {
	o.t.Helper()
	out, err := o.try(script)
	if err != nil {
		o.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	for _, want := range wants {
		if !strings.Contains(out, want) {
			o.t.Errorf("%s: want %q, got\n%s", script, want, out)
		}
	}
}

// saveTrialToken signs in to a trial with the code from its screen, and writes its client token into the file trial-token.
// The files jar and secret keep the session.
func (o *operator) saveTrialToken(code string) {
	o.t.Helper()
	o.must(fmt.Sprintf(`api() {
			route=$1; shift
			curl --silent --show-error --noproxy '*' --insecure --cookie jar --cookie-jar jar "$@" "https://$host:5280/api/v1/$route"
		}
		api session --json '{"token":%q}' | sed -n 's/.*"secret":"\([^"]*\)".*/\1/p' > secret
		api trial-token --header "Ticketing-Session: $(cat secret)" | grep -o 'tkc_[^"]*' > trial-token`, code))
}

// await repeats a script until it succeeds.
func (o *operator) await(script string) {
	o.t.Helper()
	begun := time.Now()
	testenv.AwaitNoError(o.t, o.timeout, func() error {
		out, err := o.try(script)
		if err != nil {
			return fmt.Errorf("%s: %w\n%s", script, err, out)
		}
		return nil
	})
	o.t.Logf("after %.0f s: %s", time.Since(begun).Seconds(), script)
}

// rotateDuringJob replaces the job's own token and all certificates. The job then runs for longer than its
// lease, so it must have renewed its lock.
func (o *operator) rotateDuringJob(lease time.Duration) {
	o.t.Helper()
	job := o.command(o.t.Context(), fmt.Sprintf(`exec locks/clients/app/acquire.sh job --lease %s -- sh -c 'echo $TICKETING_FENCE > fence; read -r end' 2> job.log`, lease))
	end, err := job.StdinPipe()
	if err == nil {
		err = job.Start()
	}
	if err != nil {
		o.t.Fatal(err)
	}
	o.await("cat job.log; test -s fence")
	o.must("ticketing generate rotate-token locks app; configure", "applied: tokens\n")
	o.must("ticketing generate rotate-token locks app --finish; configure", "applied: tokens\n")
	o.must("ticketing generate renew locks; configure", "applied: tls/admin-key.pem, tls/admin.pem, tls/node-key.pem")
	o.checkRotated()
	time.Sleep(lease)
	o.must(`cat job.log; as ops locks show job --json | grep "\"$(cat fence)\""; ! locks/clients/app/acquire.sh job --try -- true`)
	io.WriteString(end, "\n")
	if err := job.Wait(); err != nil {
		log, _ := o.try("cat job.log")
		o.t.Fatalf("the job: %v\n%s", err, log)
	}
}

// checkRotated checks that the bundle's token and certificates are in effect, and not the first ones.
func (o *operator) checkRotated() {
	o.t.Helper()
	o.await("locks/clients/app/acquire.sh other --try -- true")
	o.must("! first/clients/app/acquire.sh other --try -- true", "token")
	for port, name := range map[string]string{"5225": "server", "5280": "admin"} {
		file := filepath.Join(o.dir, "locks/nodes/a/tls", name)
		want, err := tls.LoadX509KeyPair(file+".pem", file+"-key.pem")
		if err != nil {
			o.t.Fatal(err)
		}
		conn, err := tls.DialWithDialer(&net.Dialer{Timeout: o.timeout}, "tcp", net.JoinHostPort(o.host, port), &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			o.t.Fatal(err)
		}
		if !conn.ConnectionState().PeerCertificates[0].Equal(want.Leaf) {
			o.t.Errorf("port %s doesn't have the bundle's certificate", port)
		}
		conn.Close()
	}
}

const unpackSupport = "mkdir -p support; as ops support --output - | tar -xz --strip-components 1 -C support; "
