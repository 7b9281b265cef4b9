package main

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/deploy"
)

// changeBundle changes the bundle in dir, and prints the next steps.
func changeBundle(p *program, dir string, change func(*deploy.Bundle) (deploy.Change, error)) error {
	b, err := deploy.Load(dir)
	if err != nil {
		return generateFault(dir, err)
	}
	c, err := change(b)
	if err != nil {
		return generateFault(dir, err)
	}
	return generateFault(dir, writeChange(p, dir, b, c))
}

// writeChange writes a changed bundle, and prints the changed files and the next steps.
func writeChange(p *program, dir string, before *deploy.Bundle, c deploy.Change) error {
	list := deploy.Diff(before, c.Bundle)
	if err := c.Bundle.Write(dir); err != nil {
		return err
	}
	for _, n := range c.Bundle.Notes {
		fmt.Fprintln(p.stderr, "note:", printable(n.String()))
	}
	for _, d := range list {
		fmt.Fprintf(p.stdout, "%-8s %s\n", d.What, printable(filepath.Join(dir, d.Path)))
	}
	if len(list) == 0 {
		return printText(p.stdout, "%s is up to date: nothing was changed", printable(dir))
	}
	fmt.Fprint(p.stdout, "\nNext steps, in this order:\n\n")
	for i, step := range c.Steps {
		fmt.Fprintf(p.stdout, "  %d. %s\n", i+1, strings.NewReplacer(" DIR ", " "+dir+" ", " DIR/", " "+dir+"/", "ticketing generate", programName()+" generate").Replace(step))
	}
	return nil
}

func newGenerateAddNode(p *program) *cobra.Command {
	var n deploy.Node
	var replace string
	cmd := &cobra.Command{
		Use:   "add-node DIR --id ID --host HOST",
		Short: "Add a node to a bundle",
		Long: `Adds a node to a bundle: the node's directory, and its address for the clients. Ports and data
directory default to those of the first node. The bundle's README.md then has the commands that
add the node to the running cluster.

With --replace, the node takes the place of one that is lost. Hosts, ports, data directory and
settings then default to those of the old node, and the command prints all further steps.

The CA keys must be in the bundle.`,
		Example: "  ticketing generate add-node orders --id d --host d.example.com --host 10.0.0.4",
		Args:    exactArgs("DIR"),
		RunE: func(_ *cobra.Command, args []string) error {
			return changeBundle(p, args[0], func(b *deploy.Bundle) (deploy.Change, error) {
				if replace != "" {
					return deploy.ReplaceNode(b, replace, n, renderOptions())
				}
				return deploy.AddNode(b, n, renderOptions())
			})
		},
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
	return cmd
}

func newGenerateRemoveNode(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "remove-node DIR ID",
		Short: "Remove a node from a bundle",
		Long: `Removes a node from a bundle: the node's directory, and its address for the clients. The command
prints the steps that remove it from the running cluster.`,
		Example: "  ticketing generate remove-node orders c",
		Args:    exactArgs("DIR", "ID"),
		RunE: func(_ *cobra.Command, args []string) error {
			return changeBundle(p, args[0], func(b *deploy.Bundle) (deploy.Change, error) {
				return deploy.RemoveNode(b, args[1], renderOptions())
			})
		},
	}
}

func newGenerateRenew(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "renew DIR",
		Short: "Renew the certificates of nodes, clients and operators",
		Long: `Creates new certificates and keys for nodes, clients and operators. They are valid for a
year. The CAs stay the same, so old and new certificates work side by side, and you can replace
them one after the other without an interruption.

The CA keys must be in the bundle.`,
		Example: "  ticketing generate renew orders",
		Args:    exactArgs("DIR"),
		RunE: func(_ *cobra.Command, args []string) error {
			return changeBundle(p, args[0], func(b *deploy.Bundle) (deploy.Change, error) { return deploy.Renew(b, renderOptions()) })
		},
	}
}

func newGenerateRotateToken(p *program) *cobra.Command {
	var finish bool
	cmd := &cobra.Command{
		Use:   "rotate-token DIR CLIENT [--finish]",
		Short: "Replace the token of a client, in two steps",
		Long: `Creates a new token for a client and adds it to the nodes. When all nodes have it, run the command
again with --finish: the client then gets the new token, and the nodes lose the old one. In between,
the console shows connections that use the new token as CLIENT.new.`,
		Example: `  ticketing generate rotate-token orders web
  ticketing generate rotate-token orders web --finish`,
		Args: exactArgs("DIR", "CLIENT"),
		RunE: func(_ *cobra.Command, args []string) error {
			return changeBundle(p, args[0], func(b *deploy.Bundle) (deploy.Change, error) {
				if finish {
					return deploy.FinishToken(b, args[1], renderOptions())
				}
				return deploy.RotateToken(b, args[1], renderOptions())
			})
		},
	}
	cmd.Flags().BoolVar(&finish, "finish", false, "give the client its new token, and invalidate the old one")
	return cmd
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

The CA keys must be in the bundle.`,
		Example: `  ticketing generate rotate-ca orders service
  ticketing generate rotate-ca orders service --step switch`,
		Args: exactArgs("DIR", "CA"),
		RunE: func(_ *cobra.Command, args []string) error {
			return changeBundle(p, args[0], func(b *deploy.Bundle) (deploy.Change, error) {
				return deploy.RotateCA(b, args[1], deploy.CAStep(step), renderOptions())
			})
		},
	}
	textVar(cmd.Flags(), &step, "step", "STEP", "begin, switch or finish")
	return cmd
}
