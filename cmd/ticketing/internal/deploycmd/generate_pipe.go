package deploycmd

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
)

// This file makes "generate installer | ssh HOST sh" fail if the command does. A pipeline has the exit code of its last
// command, and a shell succeeds with an empty script.

const (
	// scriptStart is printed before the command's work, so that the script also fails if the command is killed.
	scriptStart = "#!/bin/sh\n" +
		"trap 'echo \"installer: the script is incomplete: nothing was changed\" >&2; exit 1' EXIT\n"
	// scriptGoesOn undoes scriptStart.
	scriptGoesOn = "trap - EXIT\n"
	// failedScript takes the place of the installer.
	failedScript = "echo 'installer: ticketing generate installer has failed: nothing was changed' >&2\nexit %d\n"
)

// beginScript prints the start of a script, which endScript or FailInstaller completes.
func beginScript(stdout io.Writer) error {
	// The shell creates a file for ">" that other users can read.
	if file, ok := stdout.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			if err := file.Chmod(installerMode); err != nil {
				return bundles.Fault(file.Name(), err)
			}
		}
	}
	_, err := io.WriteString(stdout, scriptStart)
	return cli.Printed(err)
}

// endScript prints an installer. One write leaves no moment at which the script would succeed without it.
func endScript(stdout io.Writer, installer []byte) error {
	_, err := stdout.Write(append([]byte(scriptGoesOn), installer...))
	return cli.Printed(err)
}

// wholeScript returns what beginScript and endScript print together, so that a saved installer equals a printed one.
func wholeScript(installer []byte) []byte {
	return append([]byte(scriptStart+scriptGoesOn), installer...)
}

// FailInstaller prints a script that exits with code, if a failed command line was meant to print an installer.
// cmd is the command in which the line has ended.
func FailInstaller(p *cli.Program, cmd *cobra.Command, args []string, code int) {
	isOut := func(arg string) bool { return arg == "--out" || strings.HasPrefix(arg, "--out=") }
	printsScript := !slices.ContainsFunc(args, isOut) && !cli.IsTerminalStream(p.Stdout)
	if printsScript && meansInstaller(p, cmd, args) {
		fmt.Fprintf(p.Stdout, scriptGoesOn+failedScript, code)
	}
}

// meansInstaller reports whether a line is that of generate installer, even if the name of the command is mistyped.
func meansInstaller(p *cli.Program, cmd *cobra.Command, args []string) bool {
	path := cli.ShortPath(cmd)
	isUnknown := path == "" || path == "generate"
	if !isUnknown {
		return path == "generate installer"
	}
	group := &cobra.Command{SuggestionsMinimumDistance: cmd.Root().SuggestionsMinimumDistance}
	group.AddCommand(newGenerateInstaller(p))
	isSimilar := func(word string) bool { return word != "" && len(group.SuggestionsFor(word)) > 0 }
	return slices.ContainsFunc(args[:min(len(args), 2)], isSimilar)
}
