package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/user"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/link"
)

// connectNodes returns a client for the nodes in --node. It authenticates with an operator's
// certificate.
func (f *remoteFlags) connectNodes(cmd *cobra.Command, p *program) (*remote, error) {
	var nodes []target
	for _, addr := range f.nodes {
		if _, _, err := net.SplitHostPort(addr); err != nil {
			return nil, usageFault(cmd, fmt.Errorf("invalid --node %q: use HOST:PORT, such as 127.0.0.1:5226", addr))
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

// overLink returns a client that connects to cluster nodes as they connect to each other.
func overLink(ctx context.Context, p *program, cfg link.Config, nodes []target) (*remote, error) {
	r := &remote{
		Client: adminclient.Client{Header: http.Header{"Ticketing-User": {url.QueryEscape(userName(p))}}},
		check:  "Check the address and that the node is running.",
	}
	dial := p.dial
	if dial == nil {
		l, err := link.Listen(ctx, cfg)
		if err != nil {
			return nil, &fault{exitError, err, advice{"No request was sent.", "Check the certificate files. If they are not readable, run this as the server's user or as root."}}
		}
		r.close = l.Close
		dial = func(ctx context.Context, addr, id string) (net.Conn, error) { return l.Dial(ctx, link.Admin, addr, id) }
	}
	for _, n := range nodes {
		name := "node " + n.id + " at " + n.addr
		if n.id == "" {
			name = "the node at " + n.addr
		}
		e := adminclient.NewEndpoint(name, "http://"+n.addr, func(ctx context.Context) (net.Conn, error) { return dial(ctx, n.addr, n.id) })
		e.ID = n.id
		r.Servers = append(r.Servers, e)
	}
	return r, nil
}

// userName returns the name of the user for the audit log.
func userName(p *program) string {
	if name := p.getenv("SUDO_USER"); name != "" {
		return name
	}
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return strconv.Itoa(os.Getuid())
}
