package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// nodeLibrary builds the npm package. The server's packages don't need npm, so it is skipped without npm.
func (r *release) nodeLibrary() error {
	if _, err := exec.LookPath("npm"); err != nil {
		fmt.Fprintln(os.Stderr, "packaging: skipped the Node library: install Node 20 and npm to build it")
		return nil
	}
	if err := run(".", nil, "node", filepath.Join(source, "clients/node/pack.mjs"), r.out); err != nil {
		return err
	}
	if _, err := os.Stat(r.nodePackage()); err != nil {
		return fmt.Errorf("%w: set the version in clients/node/package.json to %s", err, r.version)
	}
	return nil
}

// nodePackage returns the path of the npm package.
func (r *release) nodePackage() string {
	return filepath.Join(r.out, "ticketing-locks-"+r.version+".tgz")
}
