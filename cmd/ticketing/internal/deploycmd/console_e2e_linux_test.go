//go:build e2e

package deploycmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

const issueConsoleCertificate = `set -e
issue() {
  name=$1; shift
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout $name.key -out $name.pem -subj /CN=$name "$@"
}
issue root
issue issuing -CA root.pem -CAkey root.key
issue console -CA issuing.pem -CAkey issuing.key -addext basicConstraints=CA:FALSE -addext 'subjectAltName=DNS:*.example.com'
printf "[console_tls]\nca = '''\n%s\n'''\n" "$(cat root.pem)" >> locks/cluster.toml`

func TestConsoleGetsACompanyCertificate(t *testing.T) {
	t.Parallel()
	need.Tool(t, "openssl")
	need.Tool(t, "curl")
	h := newHosts(t, "a.example.com", "b.example.com", "c.example.com")
	h.installProgram()
	onEach := func(command string) { h.run("set -e; for n in a b c; do " + command + "; done") }
	h.run("ticketing generate init locks --host a.example.com --host b.example.com --host c.example.com --target systemd")
	h.run("ticketing generate add-client locks leaked; cp locks/clients/app/client.json old.json; cp locks/monitoring/ca.pem old.pem")
	onEach("scp /usr/local/bin/ticketing root@$n.example.com:/usr/local/bin/ticketing")
	onEach("ticketing generate installer locks $n --no-program | ssh root@$n.example.com sh")
	const list = "ticketing locks list --admin https://$n.example.com:5280 --credential-file locks/admins/admin/admin-token --ca "
	const lock = "ticketing run job --client-file old.json -- echo granted"
	h.await(lock, "granted")

	t.Log("only the last node's file lacks the intermediate certificate, and no node changes")
	h.run(issueConsoleCertificate)
	onEach("cat console.pem issuing.pem > locks/nodes/$n/tls/admin.pem; cp console.key locks/nodes/$n/tls/admin-key.pem")
	h.run("cp console.pem locks/nodes/c/tls/admin.pem")
	h.exits(exitcode.Refused, "ticketing generate render locks --apply", "1. nodes/c/tls/admin.pem", "append the intermediate")
	h.exits(exitcode.Refused, "ticketing apply locks --skip-steps", "append the intermediate")
	onEach(list + "old.pem")
	h.exits(0, "cat issuing.pem >> locks/nodes/c/tls/admin.pem; ticketing generate render locks --apply", "done: all 3 nodes")

	t.Log("a bundle without keys is checked too")
	h.exits(0, "ticketing generate pull copy --node a.example.com:5226 --ca locks/ca/cluster-ca.pem "+
		"--cert locks/admins/admin/operator.pem --key locks/admins/admin/operator-key.pem")
	h.exits(0, "ticketing generate verify copy")
	h.run("cp console.pem copy/nodes/c/tls/admin.pem")
	h.exits(exitcode.Refused, "ticketing generate render copy --apply", "1. nodes/c/tls/admin.pem")

	t.Log("commands, Prometheus and clients work")
	onEach(list + "root.pem; " + list + "locks/admins/admin/ca.pem; ssh root@$n.example.com ticketing locks list")
	onEach(`sed 's/^/Authorization: Bearer /' locks/monitoring/metrics-token |
		curl -fsS --noproxy '*' -H @- --cacert locks/monitoring/ca.pem https://$n.example.com:5280/metrics`)
	h.await(lock, "granted")

	t.Log("certificates in use don't block a revocation, even if they fail the check")
	h.run(`sed -i '/-BEGIN/,/-END/d; /^ca = /r old.pem' locks/cluster.toml; ticketing generate render locks`)
	wantParts(t, h.run("! ticketing generate verify locks"), "unknown authority")
	h.exits(0, "ticketing generate remove-client locks leaked --apply", "done: all 3 nodes")
}

func TestConsoleCertificateWithoutTheNodesAddress(t *testing.T) {
	t.Parallel()
	need.Tool(t, "openssl")
	need.Tool(t, "curl")
	h := newHosts(t, "a.example.com")
	h.installProgram()
	address := strings.TrimSpace(h.run("getent ahostsv4 a.example.com | awk '{print $1; exit}'"))
	h.run("ticketing generate init locks --host " + address + " --target systemd")
	h.run("ticketing generate add-client locks leaked; cp locks/monitoring/ca.pem own.pem")
	h.run("scp /usr/local/bin/ticketing root@a.example.com:/usr/local/bin/ticketing")
	h.run("ticketing generate installer locks a --no-program | ssh root@a.example.com sh")
	get := func(host, ca string) string {
		return "curl -fsS --noproxy '*' --cacert " + ca + " https://" + host + ":5280/readyz && echo served"
	}
	restartWith := func(program string) {
		h.run("ssh root@a.example.com systemctl stop ticketing")
		h.run("scp " + program + " root@a.example.com:/usr/local/bin/ticketing")
		h.run("ssh root@a.example.com systemctl start ticketing")
		h.await(get(address, "own.pem"), "served")
	}
	h.await(get(address, "own.pem"), "served")

	t.Log("a node chooses its certificate by the name, also after a restart")
	h.run(issueConsoleCertificate)
	h.run("cat console.pem issuing.pem > locks/nodes/a/tls/admin.pem; cp console.key locks/nodes/a/tls/admin-key.pem")
	h.exits(0, "ticketing generate render locks --apply")
	h.run(get("a.example.com", "root.pem") + " && " + get(address, "own.pem"))
	restartWith("/usr/local/bin/ticketing")
	h.run(get("a.example.com", "root.pem"))
	h.exits(0, "ticketing generate verify locks")
}
