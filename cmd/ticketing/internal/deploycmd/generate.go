package deploycmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/deploy"
)

func newGenerate(p *cli.Program) *cobra.Command {
	var flags pageFlags
	cmd := cli.Group("generate", "Create and change a cluster's configuration (its bundle)",
		newGenerateInit(p), newGenerateRender(p), newGeneratePull(p), newGenerateInstaller(p), newGenerateVerify(p), newGenerateDiff(p),
		newGenerateAddClient(p), newGenerateRemoveClient(p), newGenerateAddAdmin(p), newGenerateRemoveAdmin(p),
		newGenerateAddNode(p), newGenerateRemoveNode(p), newGenerateRenew(p), newGenerateRotateToken(p), newGenerateRotateCA(p),
		newGenerateRequest(p), newGenerateMerge(p))
	below := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if flags.web && len(args) == 0 {
			return servePage(cmd.Context(), p, &flags)
		}
		return below(cmd, args)
	}
	cmd.Flags().BoolVar(&flags.web, "web", false, "create a bundle by filling in a form in your browser")
	cli.TextVar(cmd.Flags(), &flags.listen, "listen", "HOST:PORT", "with --web: loopback address to serve the form on (default "+pageAddr+")")
	return cmd
}

func renderOptions(p *cli.Program) deploy.Options { return deploy.Options{Version: p.Version} }

// checkCredentials returns an error if a server would reject these admin credentials.
func checkCredentials(data []byte) error {
	_, err := access.Parse(data)
	return err
}
