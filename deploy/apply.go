package deploy

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
)

// Contents is what "ticketing apply" needs from a bundle. It describes the last render.
type Contents struct {
	Name    string
	Target  string
	Members []config.Member
	Removed []string // IDs of former nodes
	// Files are the files of each node, by its ID and by their paths in its directory.
	Files map[string]map[string][]byte
	// Operators are the users whose certificate and key are in the bundle, in the order of cluster.toml.
	Operators []Operator
	// ClusterCA is the path of the file with the CAs that the nodes trust.
	ClusterCA string
	// ServiceCA has the CAs that clients trust, in PEM form. It is nil unless the bundle signs the servers' certificates.
	ServiceCA []byte
	// Tokens are the names of the client tokens, sorted.
	Tokens     []string
	Namespaces []config.Namespace
	// ClientsHaveCA is set if the clients' files have a CA, with which they can verify a node that the file doesn't list.
	ClientsHaveCA bool
	// OnLoopback is set if Compose publishes the nodes' ports on the loopback address of its machine.
	OnLoopback bool
}

// Operator is a user with the paths of a certificate and its key in the bundle.
type Operator struct{ Name, Cert, Key string }

// Contents returns what the bundle has for a running cluster.
func (b *Bundle) Contents() (*Contents, error) {
	m, err := parseManifest(b.File(manifestFile))
	if err != nil {
		return nil, err
	}
	s := m.Cluster.withDefaults()
	if len(s.Nodes) == 0 {
		return nil, errors.New(manifestFile + " lists no nodes: render the bundle again")
	}

	c := &Contents{
		Name: s.Name, Target: s.Target, Removed: m.Removed, OnLoopback: s.onLoopback(),
		Files: map[string]map[string][]byte{}, ClusterCA: path.Join(nodeDir(s.Nodes[0].ID), clusterCAs),
	}
	tokens, _ := b.tokens() // without a file of tokens, the nodes reject the bundle
	c.Tokens, c.Namespaces, c.ClientsHaveCA = slices.Sorted(maps.Keys(tokens)), s.keyNamespaces(), s.clientsHaveCA()
	if s.ClientTLS.Mode == TLSGenerated {
		c.ServiceCA = b.trustedCAs(ServiceCA)
	}
	for i, n := range s.Nodes {
		raft, client, admin := s.addresses(i)
		c.Members = append(c.Members, config.Member{ID: n.ID, Raft: raft, Client: client, Admin: admin})
		c.Files[n.ID] = b.filesToSend(n.ID, &m)
	}
	for _, a := range s.Admins {
		o := Operator{a.Name, adminDir(a.Name) + "/operator.pem", adminDir(a.Name) + "/operator-key.pem"}
		if b.File(o.Cert) != nil && b.File(o.Key) != nil {
			c.Operators = append(c.Operators, o)
		}
	}
	return c, nil
}

// trustedCAs returns ClusterCA or ServiceCA in PEM form, together with its successor or predecessor during a rotation.
func (b *Bundle) trustedCAs(ca string) (all []byte) {
	for _, suffix := range []string{"", "-next", "-old"} {
		all = append(all, b.text(caFile(ca, suffix))...)
	}
	return all
}

// filesToSend returns the rendered files of a node. It leaves out cloud-init.yaml, which repeats the others.
func (b *Bundle) filesToSend(id string, m *manifest) map[string][]byte {
	files := map[string][]byte{}
	for _, f := range b.Files {
		name, ours := strings.CutPrefix(f.Path, nodeDir(id)+"/")
		if ours && m.hash(f.Path) != "" && name != cloudInitFile {
			files[name] = f.Data
		}
	}
	return files
}
