package deploycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

func newGenerateRender(p *cli.Program) *cobra.Command {
	var out string
	var f ChangeFlags
	var confirmed *bool
	cmd := &cobra.Command{
		Use:   "render DIR|FILE",
		Short: "Update a bundle after an edit, or create one from a cluster.toml",
		Args:  cli.ExactArgs("DIR or FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			source, err := readSpec(args[0])
			if err == nil {
				err = render(cmd.Context(), p, source, out, *confirmed, &f)
			}
			return bundles.Fault(source.file, err)
		},
	}
	cli.TextVar(cmd.Flags(), &out, "out", "DIR", "directory to write the bundle to; it must be new, empty, or an earlier bundle of the same cluster")
	confirmed = confirmMembersFlag(cmd)
	f.Register(cmd)
	return cmd
}

// specSource is a cluster.toml that was read.
type specSource struct {
	spec   deploy.Spec
	file   string
	bundle string // the bundle that has the file at its top, or ""
	marked bool   // it is the file of a bundle, or a copy of that
}

// readSpec reads a cluster.toml. For a directory, that is the file in it.
func readSpec(name string) (specSource, error) {
	source := specSource{file: name}
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		source.file = filepath.Join(name, deploy.SpecFile)
	}
	if dir := filepath.Dir(source.file); deploy.IsBundle(dir) {
		source.bundle = dir
	}

	data, err := input.ReadBytes(source.file, input.MaxPEM) // ParseSpec explains its own limit, which a list of CAs can exceed
	if err != nil {
		return source, err
	}
	source.marked = source.bundle != "" || deploy.HasBundleMark(data)
	source.spec, err = deploy.ParseSpec(data)
	return source, err
}

// update renders the bundle in a directory from the file, without writing it.
func (s specSource) update(b *deploy.Bundle, dir string, o deploy.Options) (deploy.Change, error) {
	file, errFile := os.Stat(s.file)
	own, errOwn := os.Stat(filepath.Join(dir, deploy.SpecFile))
	if errFile == nil && errOwn == nil && os.SameFile(file, own) {
		return deploy.Update(b, s.spec, o)
	}
	return deploy.UpdateFromCopy(b, s.spec, o)
}

// render creates or updates a bundle, and prints the next steps. out may be empty.
func render(ctx context.Context, p *cli.Program, source specSource, out string, confirmed bool, f *ChangeFlags) error {
	if _, err := source.spec.Check(); err != nil {
		return err // check this before dir, which may contain the name from the spec
	}
	dir := cmp.Or(out, source.bundle, filepath.Join(filepath.Dir(source.file), source.spec.Name))
	o, err := f.options(p, dir)
	if err != nil {
		return err
	}
	o.MembersConfirmed = confirmed

	kept, err := deploy.Load(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if isNew := err != nil || len(kept.Files) == 0; isNew {
		if f.apply {
			return errors.New("--apply needs running nodes, and this bundle is new: leave it out")
		}
		return source.create(p, dir, o)
	}

	name, err := kept.Name()
	if err != nil {
		return err
	}
	if name != source.spec.Name {
		return fmt.Errorf("%s is the bundle of another cluster: %q: keep that name, or choose another directory with --out", dir, name)
	}
	if err := f.checkBeforeApply(ctx, p, dir, kept); err != nil {
		return err
	}
	c, err := source.update(kept, dir, o)
	if err != nil {
		return err
	}
	return f.write(ctx, p, dir, kept, c)
}

// create writes the bundle of a new cluster. It warns if the file describes one that already has a bundle.
func (s specSource) create(p *cli.Program, dir string, o deploy.Options) error {
	err := createBundle(p, s.spec, dir, o)
	if err == nil && s.marked {
		fmt.Fprintf(p.Stderr, "warning: %s comes from another bundle. %s is a second cluster, with new CAs and tokens.\n"+
			"To change the first cluster instead, delete the new directory, and name that cluster's bundle with --out.\n", cli.Printable(s.file), cli.Printable(dir))
	}
	return err
}

// createBundle writes the bundle of a new cluster, and prints the next steps.
func createBundle(p *cli.Program, s deploy.Spec, dir string, o deploy.Options) error {
	if outer := bundles.Enclosing(dir); outer != "" {
		return cli.NewFault(exitcode.Error, fmt.Errorf("%s is inside the bundle %s", dir, outer),
			"Nothing was changed. This would create a second cluster, with new CAs and tokens.",
			"To update the cluster, name its bundle: ticketing generate render DIR\nFor a second cluster, name a directory outside the bundle.")
	}
	b, err := deploy.Render(s, o)
	if err != nil {
		return err
	}
	if err := b.Write(dir); err != nil {
		return err
	}
	if s, err = b.Spec(); err != nil { // with its defaults
		return err
	}

	printNotes(p, b.Notes)
	fmt.Fprintf(p.Stdout, "Bundle %s: a new cluster with %s, %s and %s.\n", dir,
		cli.Plural(len(s.Nodes), "node"), cli.Plural(len(s.Clients), "client"), cli.Plural(len(s.Admins), "console user"))
	fmt.Fprintln(p.Stdout, "It contains keys and tokens. Store it as you store passwords.")
	if o.CAKeys != "" {
		fmt.Fprintf(p.Stdout, "The CAs' private keys are in %s. Keep them offline.\n", o.CAKeys)
	} else {
		fmt.Fprintf(p.Stdout, "Move the keys of the CAs offline: %s\n", filepath.Join(dir, "ca", "*-key.pem"))
	}
	switch s.Target {
	case "":
		printManualStart(p.Stdout, b, s, dir)
	case deploy.TargetSystemd, deploy.TargetDeb:
		printInstallers(p.Stdout, s, dir)
	}
	return cli.PrintText(p.Stdout, "\n%s says how to install and operate the cluster. Make all later changes in %s.",
		filepath.Join(dir, "README.md"), filepath.Join(dir, deploy.SpecFile))
}

func printNotes(p *cli.Program, notes []deploy.Note) {
	for _, n := range notes {
		fmt.Fprintln(p.Stderr, "note:", cli.Printable(n.String()))
	}
}

// printInstallers prints the commands that install the nodes as services.
func printInstallers(w io.Writer, s deploy.Spec, dir string) {
	if s.Target == deploy.TargetDeb {
		fmt.Fprint(w, "\nInstall the package on each machine, or add --program FILE.deb below.")
	}
	fmt.Fprint(w, "\nInstall the nodes, and check them:\n\n")
	for _, n := range s.Nodes {
		shell := "ssh root@" + n.Hosts[0] + " sh"
		if s.Local() {
			shell = "sudo sh"
		}
		fmt.Fprintf(w, "  %s generate installer %s %s | %s\n", programName(), dir, n.ID, shell)
	}
	fmt.Fprintf(w, "  %s apply %s\n", programName(), dir)
	fmt.Fprintf(w, "\nConnect a host that runs jobs:\n\n  %s generate installer %s --client %s | ssh root@HOST sh\n",
		programName(), dir, s.Clients[0].Name)
}

// printManualStart prints how to start and use a cluster without a target.
func printManualStart(w io.Writer, b *deploy.Bundle, s deploy.Spec, dir string) {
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
	user := s.Admins[0].Name
	fmt.Fprintf(w, "\nOpen the console at %s/ and sign in as %s with the token in %s.\n",
		s.Console(), user, filepath.Join(dir, "admins", user, "admin-token"))
	if b.File("monitoring/metrics-token") == nil {
		return
	}

	ca := ""
	if b.File("monitoring/ca.pem") != nil {
		ca = " --cacert " + filepath.Join(dir, "monitoring", "ca.pem")
	}
	// The token goes through a pipe, because other users of the machine can see a command's arguments.
	fmt.Fprintf(w, "\nRead the metrics:\n\n  echo \"Authorization: Bearer $(cat %s)\" | curl%s -H @- %s/metrics\n",
		filepath.Join(dir, "monitoring", "metrics-token"), ca, s.Console())
}
