// Command service writes the systemd unit, the system user and the notices of the packages to a directory, which
// has the program. It prints the feature level of the program.
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/deploy/internal/notices"
)

// source is the directory of the main module. build.sh runs this program in deploy/appliance.
const source = "../.."

func main() {
	if err := writeFiles(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "service:", err)
		os.Exit(1)
	}
	fmt.Println(lock.Level)
}

func writeFiles(dir string) error {
	unit, user, err := deploy.PackagedService()
	if err != nil {
		return err
	}
	text, err := notices.Of(source, filepath.Join(dir, "ticketing"))
	if err != nil {
		return err
	}
	write := func(name string, data []byte) error { return os.WriteFile(filepath.Join(dir, name), data, 0o644) }
	return errors.Join(write("ticketing.service", unit), write("ticketing.conf", user), write("NOTICES", text))
}
