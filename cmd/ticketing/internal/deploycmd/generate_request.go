package deploycmd

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/deploy"
)

func newGenerateRequest(p *cli.Program) *cobra.Command {
	return &cobra.Command{
		Use:    "csr DIR",
		Short:  "Create a node's key and a certificate request",
		Hidden: true,
		Long: `Creates a certificate request for your CA in the directory of a node whose cluster.toml has
mode = "csr". The key is created too, unless it exists. install.sh runs this command.`,
		Args: cli.ExactArgs("DIR"),
		RunE: func(_ *cobra.Command, args []string) error {
			name, err := deploy.MakeRequest(args[0])
			if err != nil {
				return bundles.Fault(args[0], err)
			}
			return cli.PrintText(p.Stdout, "%s: have your CA sign it, and put the certificate with its chain into %s", name, filepath.Join(filepath.Dir(name), "server.pem"))
		},
	}
}
