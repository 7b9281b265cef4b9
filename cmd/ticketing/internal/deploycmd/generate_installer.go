package deploycmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// installerMode keeps an installer from other users, because it contains secrets.
const installerMode = 0o600

// installerFlags are the flags of generate installer.
type installerFlags struct {
	client, user, program, out string
	noProgram                  bool
	check                      bundleCheck
}

func newGenerateInstaller(p *cli.Program) *cobra.Command {
	var f installerFlags
	cmd := &cobra.Command{
		Use:   "installer DIR {ID | --client NAME}",
		Short: "Print one script that installs a node or a client",
		Args: func(cmd *cobra.Command, args []string) error {
			if f.client != "" {
				return cli.ExactArgs("DIR")(cmd, args)
			}
			if f.user != "" {
				return cli.UsageFault(cmd, errors.New("--user needs --client"))
			}
			return cli.ExactArgs("DIR", "ID")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.out == "" && cli.IsTerminalStream(p.Stdout) {
				return cli.UsageFault(cmd, errors.New("the installer contains secrets, and is not printed on a terminal: add | ssh root@HOST sh, or use --out"))
			}
			if f.out == "" {
				if err := beginScript(p.Stdout); err != nil {
					return err
				}
			}
			script, err := f.script(cmd.Context(), p, args[0], args[1:])
			if err != nil {
				return bundles.Fault(args[0], err)
			}
			return f.write(p, script)
		},
	}
	fs := cmd.Flags()
	cli.TextVar(fs, &f.client, "client", "NAME", "install this client instead of a node")
	cli.TextVar(fs, &f.user, "user", "NAME", "with --client: account that runs the jobs, and will own the file with the client's secret "+
		"(default: the account that runs the script)")
	cli.TextVar(fs, &f.program, "program", "FILE", "Linux binary, or .deb or .rpm package, to install (default: this program)")
	fs.BoolVar(&f.noProgram, "no-program", false, "don't include the program, because it is already installed")
	cli.TextVar(fs, &f.out, "out", "FILE", "write the script to a new file instead of stdout; the file deletes itself after the installation")
	f.check.register(cmd)
	cli.NotBoth(cmd, "program", "no-program")
	return cmd
}

// script returns the installer of the client, or else of the node with the one ID.
func (f *installerFlags) script(ctx context.Context, p *cli.Program, dir string, ids []string) ([]byte, error) {
	b, err := deploy.Load(dir)
	if err != nil {
		return nil, err
	}
	s, err := b.Spec()
	if err != nil {
		return nil, err
	}
	newToken, err := f.checkBundle(ctx, p, dir, b, s)
	if err != nil {
		return nil, err
	}

	name, err := f.programFile(s)
	var program []byte
	if err == nil && name != "" {
		program, err = input.ReadBytes(name, deploy.MaxProgram)
	}
	if err != nil {
		return nil, fmt.Errorf("read the program: %w", err)
	}

	var script []byte
	if f.client != "" {
		script, err = b.ClientInstallerWithNewToken(f.client, f.user, newToken, program)
	} else {
		script, err = b.NodeInstaller(ids[0], program)
	}
	if errors.Is(err, deploy.ErrNoProgram) {
		return nil, fmt.Errorf("%s %w: name a build for Linux with --program, or use --no-program", name, err)
	}
	return script, err
}

// checkBundle returns an error if the bundle is too outdated for the installer. A bundle without console_changes may be
// from before that was turned on. Scripts rely on such bundles, so only a client's revoked token and a withdrawn
// operator are refused. A node's installer does its own check on the node.
//
// newToken is the client's new token if it has an unfinished rotation.
func (f *installerFlags) checkBundle(
	ctx context.Context, p *cli.Program, dir string, b *deploy.Bundle, s deploy.Spec,
) (newToken deploy.NewToken, err error) {
	check := f.check
	staysOffline := f.client == "" && !s.ConsoleChanges || s.Target == deploy.TargetCompose
	check.skip = check.skip || staysOffline
	if f.client == "" {
		return newToken, check.run(ctx, p, dir, b)
	}

	survey, err := check.survey(ctx, p, dir, b)
	if err != nil {
		return newToken, err
	}
	if survey != nil {
		defer survey.cluster.close()
		newToken, err = survey.checkClient(ctx, f.client, s.ConsoleChanges)
	}
	if err == nil && !newToken.IsAccepted {
		warnOfOldToken(p, b, f.client, newToken)
	}
	return newToken, err
}

// warnOfOldToken warns if a client has two tokens, in the bundle or on the nodes.
func warnOfOldToken(p *cli.Program, b *deploy.Bundle, client string, newToken deploy.NewToken) {
	contents, err := b.Contents()
	isRotating := newToken.Token != "" || err == nil && slices.Contains(contents.Tokens, client+config.NextTokenSuffix)
	if isRotating {
		fmt.Fprintf(p.Stderr, "warning: this installs the old token of %s, because the nodes haven't confirmed the new one.\n"+
			"  A host that already has the new token keeps it. The other hosts need it before you finish the rotation.\n",
			cli.Printable(client))
	}
}

// programFile returns the program or package for the installer, or "" for none.
func (f *installerFlags) programFile(s deploy.Spec) (string, error) {
	usesPackage := f.client == "" && s.Target == deploy.TargetDeb
	if f.program != "" || f.noProgram || usesPackage {
		return f.program, nil
	}
	return os.Executable()
}

func (f *installerFlags) write(p *cli.Program, script []byte) error {
	if f.out != "" {
		return bundles.Fault(f.out, writeNew(f.out, wholeScript(script), installerMode))
	}
	return endScript(p.Stdout, script)
}
