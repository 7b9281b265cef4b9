package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/input"
)

func newGenerate(p *program) *cobra.Command {
	var flags pageFlags
	cmd := group("generate", "Create the configuration, certificates and tokens of a cluster", `Creates a bundle: a directory with everything that a cluster needs. It contains the
configuration, certificates and tokens of each node, client and console user, service files,
and a README.md with the commands to install and operate this cluster. The bundle contains
secrets, which only its owner can read. The command works offline, and needs no server.

  ticketing generate init                    write cluster.toml, the description of the cluster
  ticketing generate render cluster.toml     create the bundle from it

To do both in a browser instead, use --web.

The other commands change an existing bundle and print what to copy to which machine. Servers
and clients load new tokens and certificates without a restart.
`, newGenerateInit(p), newGenerateRender(p), newGenerateVerify(p), newGenerateDiff(p), newGenerateAddNode(p), newGenerateRemoveNode(p), newGenerateRenew(p),
		newGenerateRotateToken(p), newGenerateRotateCA(p), newGenerateRequest(p))
	below := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if flags.web && len(args) == 0 {
			return servePage(cmd.Context(), p, &flags)
		}
		return below(cmd, args)
	}
	cmd.Flags().BoolVar(&flags.web, "web", false, "serve a page for the browser on this machine instead")
	textVar(cmd.Flags(), &flags.listen, "listen", "HOST:PORT", "with --web: loopback address of the page (default "+pageAddr+")")
	cmd.GroupID = groupServer
	return cmd
}

// generateFault returns the fault for a bundle that could not be read or written, or nil if err is nil.
// what is the name of the file or directory.
func generateFault(what string, err error) error {
	if err == nil {
		return nil
	}
	if f, ok := errors.AsType[*fault](err); ok {
		return f
	}
	if faults, ok := errors.AsType[deploy.Faults](err); ok {
		return &fault{exitError, fmt.Errorf("%s has %s\n%w", what, plural(len(faults), "error"), faults), advice{"Nothing was changed.", "Correct the errors above and try again."}}
	}
	a := advice{"Nothing was changed.", ""}
	switch {
	case errors.Is(err, deploy.ErrNotABundle):
		a.todo = "Use a directory that \"ticketing generate render\" created. With render, use a new or empty one."
	case errors.Is(err, fs.ErrNotExist):
		a.todo = "Check the path."
	}
	return &fault{exitError, err, a}
}

// readSpec reads a cluster.toml file.
func readSpec(name string) (deploy.Spec, error) {
	data, err := input.ReadBytes(name, deploy.MaxSpec)
	if err != nil {
		return deploy.Spec{}, err
	}
	return deploy.ParseSpec(data)
}

func renderOptions() deploy.Options { return deploy.Options{Version: thisVersion().Version} }

func newGenerateRender(p *program) *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:   "render FILE",
		Short: "Create or update the bundle of a cluster",
		Long: `Creates the bundle that a cluster.toml describes. The default directory has the cluster's
name and is next to the file.

If the bundle exists, its keys, tokens and certificates are kept, and everything else is
updated to match the file.`,
		Example: `  ticketing generate render cluster.toml
  ticketing generate render cluster.toml --out /srv/secrets/orders`,
		Args: exactArgs("FILE"),
		RunE: func(_ *cobra.Command, args []string) error {
			s, err := readSpec(args[0])
			if err != nil {
				return generateFault(args[0], err)
			}
			dir := out
			if dir == "" {
				dir = filepath.Join(filepath.Dir(args[0]), s.Name)
			}
			return generateFault(args[0], render(p, s, dir))
		},
	}
	textVar(cmd.Flags(), &out, "out", "DIR", "directory of the bundle: new, empty, or an earlier bundle of this cluster")
	return cmd
}

// render creates or updates the bundle in dir, and prints the next steps.
func render(p *program, s deploy.Spec, dir string) error {
	if _, err := s.Check(); err != nil {
		return err // check this before dir, which may contain the name from the spec
	}
	o := renderOptions()
	kept, err := deploy.Load(dir)
	if err == nil && len(kept.Files) > 0 {
		before, err := kept.Spec()
		if err != nil {
			return err
		}
		if before.Name != s.Name {
			return fmt.Errorf("%s is the bundle of another cluster: %q: choose another directory with --out", dir, before.Name)
		}
		c, err := deploy.Update(kept, s, o)
		if err != nil {
			return err
		}
		return writeChange(p, dir, kept, c)
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	b, err := deploy.Render(s, o)
	if err != nil {
		return err
	}
	if err := b.Write(dir); err != nil {
		return err
	}
	for _, n := range b.Notes {
		fmt.Fprintln(p.stderr, "note:", printable(n.String()))
	}
	return printNextSteps(p.stdout, b, s, dir)
}

// plural returns a number with its noun: "1 node", "3 nodes".
func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// printNextSteps prints what a new bundle contains, and how to start and use the cluster.
func printNextSteps(w io.Writer, b *deploy.Bundle, s deploy.Spec, dir string) error {
	fmt.Fprintf(w, "Bundle %s: %d files for %s, %s and %s.\nIt contains every key and token of the cluster. Store it as you store passwords.\n", dir, len(b.Files),
		plural(len(s.Nodes), "node"), plural(len(s.Clients), "client"), plural(len(s.Admins), "console user"))
	fmt.Fprintf(w, "\nTo install and operate the cluster, follow %s.\n", filepath.Join(dir, "README.md"))
	if s.Target == "" {
		where := "each in its own terminal"
		if !s.Local() {
			where = "each on its machine, after you have copied the bundle's directory of that node there"
		}
		fmt.Fprintf(w, "\nStart the nodes, %s:\n\n", where)
		for _, n := range s.Nodes {
			fmt.Fprintf(w, "  %s serve --config %s\n", programName(), filepath.Join(dir, "nodes", n.ID, "ticketing.toml"))
		}
		fmt.Fprint(w, "\nTake a lock:\n\n")
		if strings.Contains(programName(), "/") {
			fmt.Fprintf(w, "  export TICKETING=%s\n", programName())
		}
		fmt.Fprintf(w, "  %s order-42 -- echo it works\n", filepath.Join(dir, "clients", s.Clients[0].Name, "acquire.sh"))
		fmt.Fprintf(w, "\nOpen the console at %s/ and sign in as %s with the token in %s.\n", s.Console(), s.Admins[0].Name, filepath.Join(dir, "admins", s.Admins[0].Name, "admin-token"))
		if b.File("monitoring/metrics-token") != nil {
			ca := ""
			if b.File("monitoring/ca.pem") != nil {
				ca = " --cacert " + filepath.Join(dir, "monitoring", "ca.pem")
			}
			// The token goes through a pipe, because other users of the machine can see a command's
			// arguments.
			fmt.Fprintf(w, "\nRead the metrics:\n\n  echo \"Authorization: Bearer $(cat %s)\" | curl%s -H @- %s/metrics\n", filepath.Join(dir, "monitoring", "metrics-token"), ca, s.Console())
		}
	}
	return printText(w, "\nCheck the bundle at any time:\n\n  %s generate verify %s", programName(), dir)
}

// checkCredentials returns an error if a server would reject these admin credentials.
func checkCredentials(data []byte) error {
	_, err := access.Parse(data)
	return err
}
