package deploycmd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/rollout"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// stateTimeout limits a request for a node's state. It is longer than the link's handshake.
const stateTimeout = link.HandshakeTimeout + 2*time.Second

// bundleCluster is the rollout.Cluster that reaches the nodes of a bundle with an operator's certificate.
type bundleCluster struct {
	leader   *admincli.Remote // any node, which forwards to the leader
	operator string
	bundle   *deploy.Contents
	reason   string
}

// operatorFlags say who acts on a bundle's cluster, and why.
type operatorFlags struct{ operator, cert, key, ca, reason string }

func (f *operatorFlags) register(cmd *cobra.Command) {
	fs := cmd.Flags()
	cli.TextVar(fs, &f.operator, "operator", "NAME", "authenticate with the certificate of this admin from the bundle")
	cli.TextVar(fs, &f.cert, "cert", "FILE", "authenticate with this PEM certificate instead of one from the bundle")
	cli.TextVar(fs, &f.key, "key", "FILE", "private key for --cert, in PEM format")
	cli.TextVar(fs, &f.ca, "ca", "FILE", "the cluster's CA certificate in PEM format (default: the one in the bundle)")
	cli.TextVar(fs, &f.reason, "reason", "TEXT", "reason to record in the audit log (default: the command's name)")
	cli.NotBoth(cmd, "operator", "cert")
}

func (f *operatorFlags) check(cmd *cobra.Command) error {
	if (f.cert == "") != (f.key == "") {
		return cli.UsageFault(cmd, errors.New("--cert and --key must be used together"))
	}
	return nil
}

// connect returns the cluster of a bundle. It doesn't send a request yet. command is the default reason for the audit log.
func (f *operatorFlags) connect(
	ctx context.Context, p *cli.Program, dir string, c *deploy.Contents, command string,
) (*bundleCluster, error) {
	r, operator, err := admincli.OverBundle(ctx, p, dir, c, f.operator, link.Files{Cert: f.cert, Key: f.key, CA: f.ca})
	if err != nil {
		return nil, err
	}
	r.Once = true // the rollout repeats requests itself
	return &bundleCluster{r, operator, c, cmp.Or(f.reason, command)}, nil
}

func (c *bundleCluster) close() {
	if c.leader.Close != nil {
		c.leader.Close()
	}
}

// node returns a client for one node.
func (c *bundleCluster) node(id string) *adminclient.Client {
	others := func(e adminclient.Endpoint) bool { return e.ID != id }
	return &adminclient.Client{
		Servers: slices.DeleteFunc(slices.Clone(c.leader.Servers), others),
		Header:  c.leader.Header, Once: true, Timeout: stateTimeout,
	}
}

// State asks a node about itself.
func (c *bundleCluster) State(ctx context.Context, id string) (state apitypes.Bundle, err error) {
	err = c.node(id).Get(ctx, "/bundle", admincli.LocalQuery, &state)
	return state, err
}

// Send gives a node its files.
func (c *bundleCluster) Send(ctx context.Context, id string, dryRun bool) (plan apitypes.BundlePlan, err error) {
	body, err := json.Marshal(apitypes.BundleRequest{Files: c.bundle.Files[id], DryRun: dryRun, Reason: c.reason})
	if err != nil {
		return plan, err
	}
	request := &adminclient.Request{
		Path: "/actions/apply-bundle", Body: body, Change: !dryRun, Timeout: apitypes.ConfigureTime + adminclient.RequestTimeout,
	}
	err = c.node(id).Ask(ctx, request, adminclient.Decode(&plan))
	return plan, err
}

// Description returns the description that a node keeps.
func (c *bundleCluster) Description(ctx context.Context, id string) ([]byte, error) {
	body, err := json.Marshal(admincli.Fields{"reason": c.reason})
	if err != nil {
		return nil, err
	}
	var pulled struct {
		Description []byte `json:"description"`
	}
	request := &adminclient.Request{Path: "/actions/pull-bundle", Query: admincli.LocalQuery, Body: body, Timeout: adminclient.RequestTimeout}
	err = c.node(id).Ask(ctx, request, adminclient.Decode(&pulled))
	return pulled.Description, err
}

// confirmPull tells a node that an admin has saved a revision.
func (c *bundleCluster) confirmPull(ctx context.Context, id string, revision int) error {
	body, err := json.Marshal(edit.Saved{Revision: revision})
	if err != nil {
		return err
	}
	request := &adminclient.Request{Path: "/bundle/pulled", Query: admincli.LocalQuery, Body: body, Timeout: adminclient.RequestTimeout}
	return c.node(id).Ask(ctx, request, adminclient.Decode(&struct{}{}))
}

// HasForeignCA begins a TLS handshake as a client would. A port that it can't reach proves nothing.
func (c *bundleCluster) HasForeignCA(ctx context.Context, id string) bool {
	if c.bundle.ServiceCA == nil {
		return false
	}
	_, err := c.handshake(ctx, id)
	return errors.As(err, new(x509.UnknownAuthorityError))
}

// KeepsIssuer compares the certificate in a handshake with the bundle's. A firewall can keep an operator from the
// clients' port. The issuer then stays if it is the bundle's own CA, and that isn't being replaced.
func (c *bundleCluster) KeepsIssuer(ctx context.Context, id string) bool {
	current, _ := c.handshake(ctx, id) // an untrusted certificate has an issuer too
	if current == nil {
		return len(certs.Authorities(c.bundle.ServiceCA)) == 1
	}
	block, _ := pem.Decode(c.bundle.Files[id][rollout.ServerCertificate])
	if block == nil {
		return false
	}
	next, err := x509.ParseCertificate(block.Bytes)
	return err == nil && bytes.Equal(current.RawIssuer, next.RawIssuer) && bytes.Equal(current.AuthorityKeyId, next.AuthorityKeyId)
}

// handshake connects to a node as a client that trusts the bundle's CA. It returns the node's certificate if it has
// seen one, also with an error.
func (c *bundleCluster) handshake(ctx context.Context, id string) (*x509.Certificate, error) {
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(c.bundle.ServiceCA)
	i := slices.IndexFunc(c.bundle.Members, func(m config.Member) bool { return m.ID == id })

	ctx, cancel := context.WithTimeout(ctx, link.HandshakeTimeout)
	defer cancel()
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: trusted, MinVersion: tls.VersionTLS12}}
	conn, err := dialer.DialContext(ctx, "tcp", c.bundle.Members[i].Client)
	if failure, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return failure.UnverifiedCertificates[0], err
	}
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.(*tls.Conn).ConnectionState().PeerCertificates[0], nil
}

// Restart asks a node to restart.
func (c *bundleCluster) Restart(ctx context.Context, id string) error {
	return c.node(id).Act(ctx, "restart-node", c.reason, nil)
}

// Members returns the members as the leader sees them.
func (c *bundleCluster) Members(ctx context.Context) ([]apitypes.Member, error) {
	var cluster apitypes.Cluster
	if err := c.leader.Get(ctx, "/cluster", nil, &cluster); err != nil {
		return nil, err
	}
	return cluster.Members, nil
}

// TakeTurn takes the same turn as "drain --in-turn".
func (c *bundleCluster) TakeTurn(ctx context.Context, id string) error {
	return takeTurn(ctx, &admincli.Call{Remote: c.leader}, id, c.reason)
}

// Act requests an action from the leader.
func (c *bundleCluster) Act(ctx context.Context, action string, of admincli.Fields) error {
	return c.leader.Act(ctx, action, c.reason, of)
}
