package deploycmd

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/deploy"
)

func newGenerateAddClient(p *cli.Program) *cobra.Command {
	var prefixes []string
	cmd := &cobra.Command{
		Use:   "add-client DIR NAME [--prefix PREFIX]",
		Short: "Add a client, such as a team or a program, to a bundle",
		Args:  cli.ExactArgs("DIR", "NAME"),
	}
	cmd.Flags().Var(cli.ListFlag{To: &prefixes, Kind: "PREFIX"}, "prefix", "let the client use the keys that start with this prefix; can be repeated")
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		return deploy.AddClient(b, deploy.Client{Name: args[0]}, prefixes, o)
	})
}

func newGenerateRemoveClient(p *cli.Program) *cobra.Command {
	var f ChangeFlags
	var prefixes []string
	cmd := &cobra.Command{
		Use:   "remove-client DIR NAME [--prefix PREFIX]",
		Short: "Remove a client from a bundle",
		Args:  cli.ExactArgs("DIR", "NAME"),
	}
	cmd.Flags().Var(cli.ListFlag{To: &prefixes, Kind: "PREFIX"}, "prefix", "keep the client, and only take away its access to this key prefix; can be repeated")
	return f.command(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		if cmd.Flags().Changed("prefix") {
			return deploy.RemoveFromNamespaces(b, args[0], prefixes, o)
		}
		return deploy.RemoveClient(b, args[0], o)
	})
}

func newGenerateAddAdmin(p *cli.Program) *cobra.Command {
	var a deploy.Admin
	var manages []string
	cmd := &cobra.Command{
		Use:   "add-admin DIR NAME --role ROLE [--manages PREFIX]",
		Short: "Add a console user to a bundle",
		Args:  cli.ExactArgs("DIR", "NAME"),
		PreRunE: func(cmd *cobra.Command, _ []string) error {
			if a.Role == "" {
				return cli.UsageFault(cmd, errors.New("missing --role: use viewer, operator or admin"))
			}
			return nil
		},
	}
	cli.TextVar(cmd.Flags(), &a.Role, "role", "ROLE", "the user's role: viewer, operator or admin")
	cli.ManagesFlag(cmd, &manages)
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		a.Name = args[0]
		if manages != nil {
			a.Manages = &manages
		}
		return deploy.AddAdmin(b, a, o)
	})
}

func newGenerateRemoveAdmin(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "remove-admin DIR NAME",
		Short: "Remove a console user from a bundle",
		Args:  cli.ExactArgs("DIR", "NAME"),
	}
	return bundleCommand(p, cmd, func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error) {
		return deploy.RemoveAdmin(b, args[0], o)
	})
}
