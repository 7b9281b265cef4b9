package deploycmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// maxListedChanges is the number of changed files up to which a command lists them.
const maxListedChanges = 12

// ChangeFlags are the flags of all commands that change a bundle.
type ChangeFlags struct {
	caKeys string
	apply  bool
	check  bundleCheck
}

// Register adds the flags to a command.
func (f *ChangeFlags) Register(cmd *cobra.Command) {
	f.registerCAKeys(cmd)
	cmd.Flags().BoolVar(&f.apply, "apply", false, `also send the change to the running cluster, as "ticketing apply" does`)
	f.check.register(cmd)
}

// checkBeforeApply returns an error if --apply is set and the bundle in dir is outdated.
func (f *ChangeFlags) checkBeforeApply(ctx context.Context, p *cli.Program, dir string, b *deploy.Bundle) error {
	if !f.apply {
		return nil
	}
	return f.check.run(ctx, p, dir, b)
}

func (f *ChangeFlags) registerCAKeys(cmd *cobra.Command) {
	cli.TextVar(cmd.Flags(), &f.caKeys, "ca-keys", "DIR", "directory for the CAs' private keys, if you keep them apart from the cluster's other files")
}

// options returns the options for rendering the bundle in dir.
func (f *ChangeFlags) options(p *cli.Program, dir string) (deploy.Options, error) {
	o := renderOptions(p)
	if f.caKeys == "" {
		return o, nil
	}

	bundle, errBundle := filepath.Abs(dir)
	keys, errKeys := filepath.Abs(f.caKeys)
	if err := errors.Join(errBundle, errKeys); err != nil {
		return o, err
	}
	below, err := filepath.Rel(bundle, keys)
	isInside := err == nil && filepath.IsLocal(below)
	if isInside || bundles.Enclosing(realPath(keys)) != "" {
		return o, fmt.Errorf("--ca-keys %s is inside a bundle: name a directory elsewhere, or leave the flag out", f.caKeys)
	}
	o.CAKeys = f.caKeys
	return o, nil
}

// realPath returns a path without symbolic links, if it exists.
func realPath(name string) string {
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		return resolved
	}
	return name
}

// bundleChange computes a change of a bundle. args are the command's arguments after the bundle's directory.
type bundleChange func(b *deploy.Bundle, args []string, o deploy.Options) (deploy.Change, error)

// bundleCommand completes a command that changes the bundle in its first argument.
func bundleCommand(p *cli.Program, cmd *cobra.Command, change bundleChange) *cobra.Command {
	return new(ChangeFlags).command(p, cmd, change)
}

// command is bundleCommand for a change that sets some of the flags itself.
func (f *ChangeFlags) command(p *cli.Program, cmd *cobra.Command, change bundleChange) *cobra.Command {
	f.Register(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return bundles.Fault(args[0], f.change(cmd.Context(), p, args[0], args[1:], change))
	}
	return cmd
}

func (f *ChangeFlags) change(ctx context.Context, p *cli.Program, dir string, args []string, change bundleChange) error {
	b, err := deploy.Load(dir)
	if err != nil {
		return err
	}
	o, err := f.options(p, dir)
	if err != nil {
		return err
	}
	if err := f.checkBeforeApply(ctx, p, dir, b); err != nil {
		return err
	}

	c, err := change(b, args, o)
	lacksKey := errors.Is(err, deploy.ErrNoCAKey) && !errors.Is(err, certs.ErrEncryptedKey)
	if lacksKey && f.caKeys != "" {
		return cli.NewFault(exitcode.Error, err, "Nothing was changed.", f.caKeys+" has no file *-key.pem with that key. Check the path.")
	}
	if err != nil {
		return err
	}
	return f.write(ctx, p, dir, b, c)
}

// write writes a changed bundle, and prints the changed files and the next steps.
func (f *ChangeFlags) write(ctx context.Context, p *cli.Program, dir string, before *deploy.Bundle, c deploy.Change) error {
	afterApply, canApply := c.StepsAfterApply()
	if f.apply && !canApply {
		return cli.NewFault(exitcode.Error, errors.New("--apply is not possible, because this change begins with another step"),
			"Nothing was changed.", "Leave it out, and follow the steps that the command prints.")
	}
	list := deploy.Diff(before, c.Bundle)
	if err := c.Bundle.Write(dir); err != nil {
		return err
	}

	defer printWarnings(p.Stderr, dir, c.Bundle.Warnings) // last, where people look
	printNotes(p, newNotes(before, c.Bundle))
	printChanges(p, dir, list)
	if f.caKeys != "" && before.HasCAKeys() {
		fmt.Fprintf(p.Stdout, "The keys of the CAs have moved to %s.\n", cli.Printable(f.caKeys))
	}

	steps := c.Steps
	if f.apply {
		fmt.Fprintln(p.Stdout)
		if err := applyChange(ctx, p, dir, before.RemovedTokens(c.Bundle)); err != nil {
			fmt.Fprintln(p.Stderr, afterFailedApply(dir, err))
			if exit, ok := errors.AsType[*cli.ExitCodeError](err); ok && exit.Code == exitcode.Degraded {
				f.printSteps(p, dir, afterApply, c.EndsWithRotation) // the operator may go on without a node that is down
			}
			return err
		}
		steps = afterApply
	}
	if len(list) == 0 {
		steps = nil
	}
	f.printSteps(p, dir, steps, c.EndsWithRotation)
	return nil
}

// afterFailedApply says where a change is that --apply could not complete. A refusal has its own advice.
func afterFailedApply(dir string, err error) string {
	if exit, ok := errors.AsType[*cli.ExitCodeError](err); ok && exit.Code == exitcode.Refused {
		return fmt.Sprintf("The change is in %s, but not on the nodes.", cli.Printable(dir))
	}
	return fmt.Sprintf("The bundle has the change. To continue, run: %s apply %s", programName(), cli.Printable(dir))
}

// newNotes returns the notes of a changed bundle. It leaves out the one on the number of nodes, unless that has changed.
func newNotes(before, after *deploy.Bundle) []deploy.Note {
	was, errBefore := before.Contents()
	is, errAfter := after.Contents()
	if errBefore != nil || errAfter != nil || len(was.Members) != len(is.Members) {
		return after.Notes
	}
	return slices.DeleteFunc(slices.Clone(after.Notes), func(n deploy.Note) bool { return n.Field == "node" })
}

func printChanges(p *cli.Program, dir string, list []deploy.Difference) {
	switch {
	case len(list) == 0:
		fmt.Fprintf(p.Stdout, "%s is up to date: nothing was changed\n", cli.Printable(dir))
	case len(list) > maxListedChanges:
		printChangedDirectories(p, dir, list)
	default:
		for _, d := range list {
			fmt.Fprintf(p.Stdout, "%-8s %s\n", d.What, cli.Printable(filepath.Join(dir, d.Path)))
		}
	}
}

// printChangedDirectories prints one line for the files of each node, client or user that changed in the same way.
func printChangedDirectories(p *cli.Program, dir string, list []deploy.Difference) {
	type group struct{ what, dir string }
	var order []group
	files := map[group][]string{}
	for _, d := range list {
		g := group{d.What, d.Path}
		if parts := strings.Split(d.Path, "/"); len(parts) > 2 {
			g.dir = parts[0] + "/" + parts[1]
		}
		if files[g] == nil {
			order = append(order, g)
		}
		files[g] = append(files[g], d.Path)
	}

	for _, g := range order {
		text := filepath.Join(dir, files[g][0])
		if n := len(files[g]); n > 1 {
			text = fmt.Sprintf("%s: %d files", filepath.Join(dir, g.dir), n)
		}
		fmt.Fprintf(p.Stdout, "%-8s %s\n", g.what, cli.Printable(text))
	}
}

// inSteps matches what the steps of a change leave to the command: the bundle's directory and the program's name.
var inSteps = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\bDIR\b|\bticketing (generate|apply|serve) `)
})

// fillStep puts the bundle's directory and the program's name into a step.
func fillStep(step, dir string) string {
	return inSteps().ReplaceAllStringFunc(step, func(match string) string {
		if match == "DIR" {
			return filepath.Clean(dir)
		}
		return programName() + strings.TrimPrefix(match, "ticketing")
	})
}

// printWarnings prints each warning about the bundle in dir as a paragraph.
func printWarnings(w io.Writer, dir string, warnings []deploy.Note) {
	for _, warning := range warnings {
		lines := strings.Split(fillStep(warning.Text, dir), "\n")
		fmt.Fprintf(w, "\nWARNING: %s %s\n", cli.Printable(filepath.Join(dir, warning.Field)), cli.Printable(lines[0]))
		for _, line := range lines[1:] {
			fmt.Fprintf(w, "  %s\n", cli.Printable(line))
		}
	}
}

// printSteps prints the steps that remain. With rotates, the last one needs the keys of the CAs.
func (f *ChangeFlags) printSteps(p *cli.Program, dir string, steps []string, rotates bool) {
	if len(steps) == 0 {
		return
	}

	fmt.Fprint(p.Stdout, "\nNext steps, in this order:\n\n")
	for i, step := range steps {
		step = fillStep(step, dir)
		needsKeys := rotates && i == len(steps)-1
		if needsKeys && f.caKeys != "" {
			step += " --ca-keys " + f.caKeys
		}
		fmt.Fprintf(p.Stdout, "  %d. %s\n", i+1, step)
	}
}
