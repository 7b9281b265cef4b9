package deploycmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/deploy"
)

func newGenerateAddNode(p *cli.Program) *cobra.Command {
	var n deploy.Node
	var replace string
	cmd := &cobra.Command{
		Use:   "add-node DIR --id ID [--host HOST]",
		Short: "Add a node to a bundle",
		Args:  cli.ExactArgs("DIR"),
	}
	fs := cmd.Flags()
	cli.TextVar(fs, &n.ID, "id", "ID", "ID of the new node; you can't reuse the ID of a removed node")
	cli.TextVar(fs, &replace, "replace", "ID", "ID of an old node to remove; the new node takes its place")
	fs.Var(cli.ListFlag{To: &n.Hosts, Kind: "HOST"}, "host",
		"the node's host name or IP address; if you repeat the flag, clients and other nodes connect to the first one")
	cli.TextVar(fs, &n.Gateway, "gateway", "ADDRESS", "router of an appliance whose static address, such as --host 10.0.1.14/24, is in a new subnet")
	cli.TextVar(fs, &n.Listen, "listen", "ADDRESS", "IP address to listen on (default: all addresses)")
	cli.TextVar(fs, &n.DataDir, "data-dir", "DIR", "the node's data directory")
	fs.IntVar(&n.ClientPort, "client-port", 0, "listen on `PORT` for clients")
	fs.IntVar(&n.RaftPort, "raft-port", 0, "listen on `PORT` for the other nodes")
	fs.IntVar(&n.AdminPort, "admin-port", 0, "listen on `PORT` for the console and metrics")
	fs.IntVar(&n.HTTPPort, "http-port", 0, "listen on `PORT` for the HTTP API, if it is enabled")
	confirmed := confirmMembersFlag(cmd)
	return bundleCommand(p, cmd, func(b *deploy.Bundle, _ []string, o deploy.Options) (deploy.Change, error) {
		o.MembersConfirmed = *confirmed
		n = bundles.WithAddress(n)
		if replace != "" {
			return deploy.ReplaceNode(b, replace, n, o)
		}
		return deploy.AddNode(b, n, o)
	})
}

func confirmMembersFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().Bool("confirm-members", false, "continue even if none of the cluster's original nodes stays in place; "+
		"use this only if the resulting nodes have the cluster's data, or if the original cluster isn't running")
}

func newGenerateRemoveNode(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "remove-node DIR ID",
		Short: "Remove a node from a bundle",
		Args:  cli.ExactArgs("DIR", "ID"),
	}
	confirmed := confirmMembersFlag(cmd)
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		o.MembersConfirmed = *confirmed
		return deploy.RemoveNode(b, args[0], o)
	})
}

func newGenerateRenew(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "renew DIR",
		Short: "Renew the certificates of nodes, clients and admins",
		Args:  cli.ExactArgs("DIR"),
	}
	return bundleCommand(p, cmd, func(b *deploy.Bundle, _ []string, o deploy.Options) (deploy.Change, error) {
		return deploy.Renew(b, o)
	})
}

func newGenerateRotateToken(p *cli.Program) *cobra.Command {
	var finish bool
	cmd := &cobra.Command{
		Use:   "rotate-token DIR NAME [--finish]",
		Short: "Replace a client token or an admin token",
		Args:  cli.ExactArgs("DIR", "NAME"),
	}
	cmd.Flags().BoolVar(&finish, "finish", false, "put the new token into the client's files, and remove the old one from the bundle")
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		if finish {
			return deploy.FinishToken(b, args[0], o)
		}
		return deploy.RotateToken(b, args[0], o)
	})
}

func newGenerateRotateCA(p *cli.Program) *cobra.Command {
	step := string(deploy.CABegin)
	cmd := &cobra.Command{
		Use:   "rotate-ca DIR cluster|service [--step STEP]",
		Short: "Replace a CA, in three steps",
		Args:  cli.ExactArgs("DIR", "CA"),
	}
	cli.TextVar(cmd.Flags(), &step, "step", "STEP", "begin adds a new CA, switch reissues all certificates, and finish removes the old CA")
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		return deploy.RotateCA(b, args[0], deploy.CAStep(step), o)
	})
}
