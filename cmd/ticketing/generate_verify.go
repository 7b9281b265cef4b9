package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/deploy"
)

// verifiedJSON is the output of generate verify --json.
type verifiedJSON struct {
	OK      bool           `json:"ok"`
	Faults  []deploy.Fault `json:"faults"`
	Notes   []deploy.Fault `json:"notes"`
	Checked []string       `json:"checked"`
	Advice  []string       `json:"advice,omitempty"`
}

func newGenerateVerify(p *program) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "verify DIR",
		Short: "Check a bundle, also after manual changes",
		Args:  exactArgs("DIR"),
		RunE: func(_ *cobra.Command, args []string) error {
			r, err := deploy.Verify(args[0], deploy.VerifyOptions{Credentials: checkCredentials})
			if err != nil {
				return generateFault(args[0], err)
			}
			if asJSON {
				if err := printWithOldFields(p.stdout, "generate verify", verifiedJSON{r.Faults == nil, nonNil(r.Faults), nonNil(r.Notes), nonNil(r.Checked), r.Advice}); err != nil {
					return err
				}
				if r.Faults != nil {
					return &exitCodeError{code: exitError}
				}
				return nil
			}
			return printReport(p, args[0], r)
		},
	}
	jsonFlag(cmd, &asJSON)
	return cmd
}

// nonNil returns the list, but never nil, which JSON would show as null.
func nonNil[L ~[]T, T any](list L) []T {
	if list == nil {
		return []T{}
	}
	return list
}

func printReport(p *program, dir string, r deploy.Report) error {
	for _, what := range r.Checked {
		fmt.Fprintln(p.stdout, "checked ", printable(what))
	}
	for _, n := range r.Notes {
		fmt.Fprintln(p.stdout, "note    ", printable(n.String()))
	}
	if r.Faults == nil {
		return printText(p.stdout, "\n%s is valid.", dir)
	}
	return generateVerifyFault(dir, r.Faults, r.Advice)
}

func generateVerifyFault(dir string, faults deploy.Faults, steps []string) error {
	return &fault{exitError, fmt.Errorf("%s has %s\n%w", dir, plural(len(faults), "error"), faults), advice{
		"This cluster would not work, or would not be secure.", strings.Join(steps, "\n")}}
}

func newGenerateDiff(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "diff OLD NEW",
		Short: "Compare two bundles",
		Args:  exactArgs("OLD", "NEW"),
		RunE: func(_ *cobra.Command, args []string) error {
			before, err := deploy.Load(args[0])
			if err != nil {
				return generateFault(args[0], err)
			}
			after, err := bundleOf(args[1], before, args[0])
			if err != nil {
				return generateFault(args[1], err)
			}
			return printDiff(p, deploy.Diff(before, after))
		},
	}
}

// bundleOf reads a bundle. If name is a cluster.toml file, it renders the bundle from it, with the keys and
// tokens of keep, which is in dir.
func bundleOf(name string, keep *deploy.Bundle, dir string) (*deploy.Bundle, error) {
	if !strings.HasSuffix(name, ".toml") {
		return deploy.Load(name)
	}
	source, err := readSpec(name)
	if err != nil {
		return nil, err
	}
	c, err := source.update(keep, dir, renderOptions())
	return c.Bundle, err
}

func printDiff(p *program, list []deploy.Difference) error {
	if len(list) == 0 {
		return printText(p.stdout, "no differences")
	}
	for _, d := range list {
		fmt.Fprintf(p.stdout, "%-8s %s\n", d.What, printable(d.Path))
		for _, l := range d.Lines {
			fmt.Fprintln(p.stdout, "  ", printable(l))
		}
	}
	return nil
}
