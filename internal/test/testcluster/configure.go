package testcluster

import (
	"os"
	"path/filepath"

	"github.com/ticketing-io/ticketing/deploy"
)

// proxyName is in the certificates of all nodes, as the proxies of docs/operate/reverse-proxy.md need it.
const proxyName = "locks.example.com"

// writeBundle writes the files of the nodes, of the client and of the admin to dir.
func (c *Cluster) writeBundle(dir string, places []deploy.Node, o Options) {
	spec := deploy.Spec{
		Name: "test", Nodes: places, HTTP: true,
		ClientTLS: deploy.ClientTLS{Mode: deploy.TLSOff, ClientCertificates: o.ClientCertificates},
		Clients:   []deploy.Client{{Name: Client}}, Admins: []deploy.Admin{{Name: "ops", Role: "admin"}},
	}
	client := filepath.Join(dir, "clients", Client)
	c.TokenFile, c.AdminTokenFile = filepath.Join(client, "token"), filepath.Join(dir, "admins/ops/admin-token")
	if o.TLS {
		spec.ClientTLS.Mode = deploy.TLSGenerated
		c.CAFile = filepath.Join(client, "ca.pem")
	}
	if o.ClientCertificates {
		c.CertFile, c.KeyFile = filepath.Join(client, "client.pem"), filepath.Join(client, "client-key.pem")
	}

	bundle, err := deploy.Render(spec, deploy.Options{})
	c.check(err)
	c.check(bundle.Write(dir))
}

// writeBareConfig writes a ticketing.toml with only such settings as every release knows.
func (n *Node) writeBareConfig() {
	c := n.cluster
	c.check(os.MkdirAll(n.Dir, 0o700))
	c.check(os.WriteFile(n.Config, nil, 0o600))
	n.Set("listen", n.Addr)
	n.Set("admin.listen", n.Admin)
	n.Set("cluster.node_id", n.ID)
	n.Set("cluster.listen", n.Raft)
	n.Set("cluster.data_dir", n.DataDir)
	n.SetMembers(c.Nodes...)
}
