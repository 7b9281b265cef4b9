package main

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/deploy"
)

func newGenerateAddNode(p *program) *cobra.Command {
	var n deploy.Node
	var replace string
	cmd := &cobra.Command{
		Use:   "add-node DIR --id ID [--host HOST]",
		Short: "Add a node to a bundle",
		Long: `Adds a node to a bundle: the node's directory, and its address for the clients. Ports and data
directory default to those of the first node. In Kubernetes and Compose, it needs no --host. The
command prints the steps that start the node and add it to the running cluster.

With --replace, the node takes the place of one that is lost. Hosts, ports, data directory and
settings then default to those of the old node.

It needs the CA keys: in the bundle, or in the directory of --ca-keys.`,
		Example: "  ticketing generate add-node orders --id d --host d.example.com --host 10.0.0.4",
		Args:    exactArgs("DIR"),
	}
	fs := cmd.Flags()
	textVar(fs, &n.ID, "id", "ID", "ID of the new node; removed IDs can't be used again")
	textVar(fs, &replace, "replace", "ID", "remove this node, and put the new one in its place")
	fs.Var(listFlag{&n.Hosts, "HOST"}, "host", "name or address of the node; repeatable, clients and nodes connect to the first")
	textVar(fs, &n.Listen, "listen", "ADDRESS", "IP address to listen on (default all)")
	textVar(fs, &n.DataDir, "data-dir", "DIR", "data directory")
	fs.IntVar(&n.ClientPort, "client-port", 0, "listen on `PORT` for clients")
	fs.IntVar(&n.RaftPort, "raft-port", 0, "listen on `PORT` for the other nodes")
	fs.IntVar(&n.AdminPort, "admin-port", 0, "listen on `PORT` for the console and metrics")
	fs.IntVar(&n.HTTPPort, "http-port", 0, "listen on `PORT` for the HTTP API, if that is on")
	confirmed := confirmMembersFlag(cmd)
	return bundleCommand(p, cmd, func(b *deploy.Bundle, _ []string, o deploy.Options) (deploy.Change, error) {
		o.MembersConfirmed = *confirmed
		if replace != "" {
			return deploy.ReplaceNode(b, replace, n, o)
		}
		return deploy.AddNode(b, n, o)
	})
}

func confirmMembersFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().Bool("confirm-members", false, "confirm that new or moved nodes have the cluster's data, or that no old cluster runs")
}

func newGenerateRemoveNode(p *program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "remove-node DIR ID",
		Short: "Remove a node from a bundle",
		Long: `Removes a node from a bundle: the node's directory, and its address for the clients. The command
prints the steps that remove it from the running cluster.`,
		Example: "  ticketing generate remove-node orders c",
		Args:    exactArgs("DIR", "ID"),
	}
	confirmed := confirmMembersFlag(cmd)
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		o.MembersConfirmed = *confirmed
		return deploy.RemoveNode(b, args[0], o)
	})
}

func newGenerateRenew(p *program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "renew DIR",
		Short: "Renew the certificates of nodes, clients and operators",
		Long: `Creates new certificates and keys for nodes, clients and operators. They are valid for five
years by default. The CAs stay the same, so old and new certificates work side by side, and you can
replace them one after the other without an interruption.

It needs the CA keys: in the bundle, or in the directory of --ca-keys.`,
		Example: "  ticketing generate renew orders --ca-keys /media/safe/orders",
		Args:    exactArgs("DIR"),
	}
	return bundleCommand(p, cmd, func(b *deploy.Bundle, _ []string, o deploy.Options) (deploy.Change, error) {
		return deploy.Renew(b, o)
	})
}

func newGenerateRotateToken(p *program) *cobra.Command {
	var finish bool
	cmd := &cobra.Command{
		Use:   "rotate-token DIR NAME [--finish]",
		Short: "Replace the token of a client, a console user or Prometheus",
		Long: `Creates a new token for a client and adds it to the nodes. When all nodes have it, run the command
again with --finish: the client then gets the new token, and the nodes lose the old one. In between,
the console shows connections that use the new token as NAME.new.

The token of a console user, or of the user "prometheus", is replaced in one step. With the CA keys,
an admin also gets a new operator certificate, and the old ones are withdrawn. If a client has the
user's name, write admins/NAME.`,
		Example: `  ticketing generate rotate-token orders web --apply
  ticketing generate rotate-token orders web --finish
  ticketing generate installer orders --client web | ssh root@web1 sh
  ticketing apply orders
  ticketing generate rotate-token orders prometheus --apply`,
		Args: exactArgs("DIR", "NAME"),
	}
	cmd.Flags().BoolVar(&finish, "finish", false, "give the client its new token, and invalidate the old one")
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		if finish {
			return deploy.FinishToken(b, args[0], o)
		}
		return deploy.RotateToken(b, args[0], o)
	})
}

func newGenerateRotateCA(p *program) *cobra.Command {
	step := string(deploy.CABegin)
	cmd := &cobra.Command{
		Use:   "rotate-ca DIR cluster|service [--step STEP]",
		Short: "Replace a CA, in three steps",
		Long: `Replaces the CA of nodes and operators (cluster), or the CA of servers, clients and consoles
(service). Each step must reach every machine before you run the next one:

  begin    create the new CA, and trust it in addition to the old one
  switch   issue all certificates from the new CA
  finish   stop trusting the old CA

It needs only the key of the new CA, which begin stores in the bundle or in the directory of
--ca-keys. So it also replaces a CA whose key is lost.`,
		Example: `  ticketing generate rotate-ca orders service
  ticketing generate rotate-ca orders service --step switch`,
		Args: exactArgs("DIR", "CA"),
	}
	textVar(cmd.Flags(), &step, "step", "STEP", "begin, switch or finish")
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		return deploy.RotateCA(b, args[0], deploy.CAStep(step), o)
	})
}
