package admincli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/user"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// connectNodes returns a client for the nodes in --node. It authenticates with an operator's
// certificate.
func (f *Flags) connectNodes(cmd *cobra.Command, p *cli.Program) (*Remote, error) {
	var nodes []target
	for _, addr := range f.nodes {
		if _, _, err := net.SplitHostPort(addr); err != nil {
			return nil, cli.UsageFault(cmd, fmt.Errorf("invalid --node %q: use HOST:PORT, such as 127.0.0.1:5226", addr))
		}
		nodes = append(nodes, target{addr, ""})
	}
	files := link.Files{Cert: f.cert, Key: f.key, CA: f.ca}
	r, err := overLink(cmd.Context(), p, link.Config{TLS: files, Insecure: f.insecure}, nodes)
	if err == nil && files == (link.Files{}) {
		r.check += " If the cluster uses TLS, set --cert, --key and --ca."
	}
	return r, err
}

// target is the raft address of a cluster node.
type target struct{ addr, id string } // an empty id accepts any node

// targetsOf returns the nodes in a configuration. The node itself comes first, with its address in the
// list of members and the address that it listens on.
func targetsOf(cfg *config.Config) []target {
	one := cfg.Cluster
	var own, others []target
	for _, m := range one.Members {
		if m.ID == one.NodeID {
			own = append(own, target{m.Raft, m.ID})
		} else {
			others = append(others, target{m.Raft, m.ID})
		}
	}
	if host, port, err := net.SplitHostPort(one.Listen); err == nil {
		if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
			host = "127.0.0.1"
		}
		if n := (target{net.JoinHostPort(host, port), one.NodeID}); len(own) == 0 || own[0] != n {
			own = append(own, n)
		}
	}
	return append(own, others...)
}

// nodeDialer opens an admin stream to the node id at addr.
type nodeDialer = func(ctx context.Context, addr, id string) (net.Conn, error)

// overLink returns a client that connects to cluster nodes as they connect to each other.
func overLink(ctx context.Context, p *cli.Program, cfg link.Config, nodes []target) (*Remote, error) {
	r, dial, err := openLink(ctx, p, cfg)
	if err != nil {
		return nil, err
	}
	r.addNodes(nodes, dial)
	return r, nil
}

// overOwnLink returns a client for the cluster of the node that is configured on this machine. It uses the node's
// certificate. After that has expired, it still reaches the node itself, by its local socket.
func overOwnLink(ctx context.Context, p *cli.Program, cfg *config.Config) (*Remote, error) {
	one := cfg.Cluster
	r, dial, err := openLink(ctx, p, link.Config{TLS: link.Files{Cert: one.Cert, Key: one.Key, CA: one.CA}, Insecure: cfg.Insecure})
	if err != nil {
		return nil, err
	}
	r.OwnNode, r.ignored = one.NodeID, lockVariablesText(p)
	_, port, _ := net.SplitHostPort(cfg.Admin.Listen) // an empty port matches no socket
	local := &LocalServer{Program: p, Port: port}
	r.addNodes(targetsOf(cfg), func(ctx context.Context, addr, id string) (net.Conn, error) {
		c, err := dial(ctx, addr, id)
		if id != one.NodeID || !errors.Is(err, certs.ErrExpired) {
			return c, err
		}
		if c, socketErr := local.Dial(ctx); socketErr == nil {
			return c, nil
		}
		return nil, err
	})
	return r, nil
}

// openLink returns a client that has no nodes yet, and the way to reach them.
func openLink(ctx context.Context, p *cli.Program, cfg link.Config) (*Remote, nodeDialer, error) {
	r := &Remote{
		Client: adminclient.Client{Header: http.Header{"Ticketing-User": {url.QueryEscape(userName(p))}}},
		check:  "Check the address and that the node is running.",
	}
	if p.Dial != nil {
		return r, p.Dial, nil
	}
	l, err := link.Listen(ctx, cfg)
	if err != nil {
		todo := "Check the certificate files. If they are not readable, run this as the server's user or as root."
		return nil, nil, cli.NewFault(exitcode.Error, err, "No request was sent.", todo)
	}
	r.Close = l.Close
	return r, func(ctx context.Context, addr, id string) (net.Conn, error) { return l.Dial(ctx, link.Admin, addr, id) }, nil
}

func (r *Remote) addNodes(nodes []target, dial nodeDialer) {
	for _, n := range nodes {
		name := "node " + n.id + " at " + n.addr
		if n.id == "" {
			name = "the node at " + n.addr
		}
		e := adminclient.NewEndpoint(name, "http://"+n.addr, func(ctx context.Context) (net.Conn, error) { return dial(ctx, n.addr, n.id) })
		e.ID = n.id
		r.Servers = append(r.Servers, e.RefusingOld())
	}
}

// userName returns the name of the user for the audit log.
func userName(p *cli.Program) string {
	if name := p.Getenv("SUDO_USER"); name != "" {
		return name
	}
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return strconv.Itoa(os.Getuid())
}
