package deploycmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/deploy"
)

// verifiedJSON is the output of generate verify --json.
type verifiedJSON struct {
	OK      bool           `json:"ok"`
	Faults  []deploy.Fault `json:"faults"`
	Notes   []deploy.Fault `json:"notes"`
	Checked []string       `json:"checked"`
	Advice  []string       `json:"advice,omitempty"`

	Warnings []deploy.Fault `json:"warnings,omitempty"`
}

func newGenerateVerify(p *cli.Program) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "verify DIR",
		Short: "Check a bundle, also after manual changes",
		Args:  cli.ExactArgs("DIR"),
		RunE: func(_ *cobra.Command, args []string) error {
			r, err := deploy.Verify(args[0], deploy.VerifyOptions{Credentials: checkCredentials})
			if err != nil {
				return bundles.Fault(args[0], err)
			}
			if asJSON {
				result := verifiedJSON{r.Faults == nil, nonNil(r.Faults), nonNil(r.Notes), nonNil(r.Checked), r.Advice, r.Warnings}
				err = cli.PrintJSON(p.Stdout, result)
				if err != nil {
					return err
				}
				if r.Faults != nil {
					return &cli.ExitCodeError{Code: exitcode.Error}
				}
				return nil
			}
			return printReport(p, args[0], r)
		},
	}
	cli.JSONFlag(cmd, &asJSON)
	return cmd
}

// nonNil returns the list, but never nil, which JSON would show as null.
func nonNil[L ~[]T, T any](list L) []T {
	if list == nil {
		return []T{}
	}
	return list
}

func printReport(p *cli.Program, dir string, r deploy.Report) error {
	for _, what := range r.Checked {
		fmt.Fprintln(p.Stdout, "checked ", cli.Printable(what))
	}
	for _, n := range r.Notes {
		fmt.Fprintln(p.Stdout, "note    ", cli.Printable(n.String()))
	}
	printWarnings(p.Stdout, dir, r.Warnings)

	switch {
	case r.Faults != nil:
		return generateVerifyFault(dir, r.Faults, r.Advice)
	case r.Warnings != nil:
		return cli.PrintText(p.Stdout, "\n%s has no errors, but %s: a change doesn't reach the nodes.", dir, cli.Plural(len(r.Warnings), "warning"))
	}
	return cli.PrintText(p.Stdout, "\n%s is valid.", dir)
}

func generateVerifyFault(dir string, faults deploy.Faults, steps []string) error {
	return cli.NewFault(exitcode.Error, fmt.Errorf("%s has %s\n%w", dir, cli.Plural(len(faults), "error"), faults),
		"This cluster would not work, or would not be secure.", strings.Join(steps, "\n"))
}

func newGenerateDiff(p *cli.Program) *cobra.Command {
	return &cobra.Command{
		Use:   "diff OLD NEW",
		Short: "Compare two bundles",
		Args:  cli.ExactArgs("OLD", "NEW"),
		RunE: func(_ *cobra.Command, args []string) error {
			before, err := deploy.Load(args[0])
			if err != nil {
				return bundles.Fault(args[0], err)
			}
			after, err := bundleOf(p, args[1], before, args[0])
			if err != nil {
				return bundles.Fault(args[1], err)
			}
			return printDiff(p, deploy.Diff(before, after))
		},
	}
}

// bundleOf reads a bundle. If name is a cluster.toml file, it renders the bundle from it, with the keys and
// tokens of keep, which is in dir.
func bundleOf(p *cli.Program, name string, keep *deploy.Bundle, dir string) (*deploy.Bundle, error) {
	if !strings.HasSuffix(name, ".toml") {
		return deploy.Load(name)
	}
	source, err := readSpec(name)
	if err != nil {
		return nil, err
	}
	c, err := source.update(keep, dir, renderOptions(p))
	return c.Bundle, err
}

func printDiff(p *cli.Program, list []deploy.Difference) error {
	if len(list) == 0 {
		return cli.PrintText(p.Stdout, "no differences")
	}
	for _, d := range list {
		fmt.Fprintf(p.Stdout, "%-8s %s\n", d.What, cli.Printable(d.Path))
		for _, l := range d.Lines {
			fmt.Fprintln(p.Stdout, "  ", cli.Printable(l))
		}
	}
	return nil
}
