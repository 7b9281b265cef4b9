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
		Args:  exactArgs("DIR", "NAME"),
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
		Args:  exactArgs("DIR", "NAME"),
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
		Args:  exactArgs("DIR", "NAME"),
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
		Args:  exactArgs("DIR", "NAME"),
	}
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		return deploy.RemoveAdmin(b, args[0], o)
	})
}
