package main

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/deploy"
)

func newGenerate(p *program) *cobra.Command {
	var flags pageFlags
	cmd := group("generate", "Create and change the bundle of a cluster",
		newGenerateInit(p), newGenerateRender(p), newGenerateInstaller(p), newGenerateVerify(p), newGenerateDiff(p),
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
	cmd.Flags().BoolVar(&flags.web, "web", false, "serve a page for the browser on this machine instead")
	textVar(cmd.Flags(), &flags.listen, "listen", "HOST:PORT", "with --web: loopback address of the page (default "+pageAddr+")")
	return cmd
}

// generateFault returns the fault for a bundle that could not be read or written, or nil if err is nil.
// what is the name of the file or directory.
func generateFault(what string, err error) error {
	if err == nil {
		return nil
	}
	if errors.As(err, new(*fault)) || errors.As(err, new(*exitCodeError)) {
		return err
	}
	if faults, ok := errors.AsType[deploy.Faults](err); ok {
		return &fault{exitError, fmt.Errorf("%s has %s\n%w", what, plural(len(faults), "error"), faults), advice{"Nothing was changed.", "Correct the errors above and try again."}}
	}
	a := advice{"Nothing was changed.", ""}
	switch {
	case errors.Is(err, deploy.ErrNotABundle):
		a.todo = "Use the directory of a bundle. For a new bundle, use a new or empty one."
	case errors.Is(err, fs.ErrNotExist):
		a.todo = "Check the path." + insideBundleHint(what)
	}
	if missing, ok := errors.AsType[*fs.PathError](err); ok && missing.Op == "lstat" {
		err = fmt.Errorf("%s: %w", missing.Path, missing.Err)
	}
	return &fault{exitError, err, a}
}

// insideBundleHint returns a sentence for a user who has named the bundle that the current directory is in, or "".
func insideBundleHint(name string) string {
	bundle := enclosingBundle(filepath.Base(name))
	if bundle == "" || filepath.Base(bundle) != filepath.Base(name) {
		return ""
	}
	return " You are inside that bundle: name it as " + bundle
}

func renderOptions() deploy.Options { return deploy.Options{Version: thisVersion().Version} }

// plural returns a number with its noun: "1 node", "3 nodes".
func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// checkCredentials returns an error if a server would reject these admin credentials.
func checkCredentials(data []byte) error {
	_, err := access.Parse(data)
	return err
}
