package main

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/deploy"
)

func newGenerateAddClient(p *program) *cobra.Command {
	var prefixes []string
	cmd := &cobra.Command{
		Use:   "add-client DIR NAME [--prefix PREFIX]",
		Short: "Add a client, such as a team or a program, to a bundle",
		Long: `Adds a client to the bundle's cluster.toml, and creates its token and its client.json.

With --prefix, the client may use the namespace with that prefix. If there is none, it is created,
and then no other client can acquire these keys. This also works for a client that exists.
If jobs already use the keys with another token, follow the printed steps: they end no job.
With --apply, the command skips them: it names those jobs, and ends them.`,
		Example: `  ticketing generate add-client orders billing --prefix billing/
  ticketing apply orders`,
		Args: exactArgs("DIR", "NAME"),
	}
	cmd.Flags().Var(listFlag{&prefixes, "PREFIX"}, "prefix", "start of the keys that the client may use; repeatable")
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		return deploy.AddClient(b, deploy.Client{Name: args[0]}, prefixes, o)
	})
}

func newGenerateRemoveClient(p *program) *cobra.Command {
	var f changeFlags
	var prefixes []string
	cmd := &cobra.Command{
		Use:   "remove-client DIR NAME [--prefix PREFIX]",
		Short: "Remove a client from a bundle",
		Long: `Removes a client from the bundle's cluster.toml, and deletes its token. Its namespaces stay, so that
their keys don't open to other clients.

With --prefix, the client only leaves the namespace with that prefix, and keeps its token.
--apply then refuses while a holder or waiter of these keys is connected with that token.`,
		Example: "  ticketing generate remove-client orders billing",
		Args:    exactArgs("DIR", "NAME"),
	}
	cmd.Flags().Var(listFlag{&prefixes, "PREFIX"}, "prefix", "only remove the client from the namespace with this prefix; repeatable")
	return f.command(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		if cmd.Flags().Changed("prefix") {
			f.spareHolders = true
			return deploy.RemoveFromNamespaces(b, args[0], prefixes, o)
		}
		return deploy.RemoveClient(b, args[0], o)
	})
}

func newGenerateAddAdmin(p *program) *cobra.Command {
	var a deploy.Admin
	var manages []string
	cmd := &cobra.Command{
		Use:   "add-admin DIR NAME --role ROLE [--manages PREFIX]",
		Short: "Add a console user to a bundle",
		Long: `Adds a user of the console to the bundle's cluster.toml, and creates the user's token.

A user with the role admin also gets an operator certificate, for "ticketing apply". Only that
needs the CA keys. Without them, the user gets the token alone.`,
		Example: `  ticketing generate add-admin orders alice --role viewer
  ticketing apply orders`,
		Args: exactArgs("DIR", "NAME"),
		PreRunE: func(cmd *cobra.Command, _ []string) error {
			if a.Role == "" {
				return usageFault(cmd, errors.New("missing --role: use viewer, operator or admin"))
			}
			return nil
		},
	}
	textVar(cmd.Flags(), &a.Role, "role", "ROLE", "viewer, operator or admin")
	managesFlag(cmd, &manages)
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		a.Name = args[0]
		if manages != nil {
			a.Manages = &manages
		}
		return deploy.AddAdmin(b, a, o)
	})
}

func newGenerateRemoveAdmin(p *program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "remove-admin DIR NAME",
		Short: "Remove a console user from a bundle",
		Long: `Removes a user of the console from the bundle's cluster.toml, and deletes the user's directory.
The operator certificates of an admin are withdrawn. That needs no CA keys.

The name "prometheus" revokes the token of Prometheus: it sets metrics = false, which also removes
the directory monitoring. To replace a token instead, use rotate-token.`,
		Example: "  ticketing generate remove-admin orders alice",
		Args:    exactArgs("DIR", "NAME"),
	}
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		return deploy.RemoveAdmin(b, args[0], o)
	})
}
