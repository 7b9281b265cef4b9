// Command service writes the systemd unit and the system user of the packages to a directory, and prints
// the feature level of the program.
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/deploy"
)

func main() {
	unit, user, err := deploy.PackagedService()
	if err == nil {
		dir := os.Args[1]
		err = errors.Join(os.WriteFile(filepath.Join(dir, "ticketing.service"), unit, 0o644), os.WriteFile(filepath.Join(dir, "ticketing.conf"), user, 0o644))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "service:", err)
		os.Exit(1)
	}
	fmt.Println(lock.Level)
}
