// Package settings helps the commands that work directly with the files of a server on the same machine. It loads the server's
// configuration, preserves the ownership of files, and tells the user what to do about damaged data.
package settings

import (
	"errors"
	"fmt"
	"strings"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
)

// Fault returns a fault that lists all errors in a configuration.
func Fault(err error, a cli.Advice) error {
	var faults config.Faults
	if !errors.As(err, &faults) {
		return &cli.Fault{Exit: exitcode.Error, Err: err, Advice: a}
	}
	return &cli.Fault{Exit: exitcode.Error, Err: fmt.Errorf("invalid configuration\n%w", faults), Advice: a}
}

// InstalledFile is the path where a bundle's install.sh installs the configuration file.
const InstalledFile = "/etc/ticketing/ticketing.toml"

// Load reads the addresses and certificates in a server's configuration. It ignores errors in
// other settings.
func Load(p *cli.Program, file string) (config.Config, error) {
	loaded, err := nodeconfig.Load(config.Sources{File: file, Env: p.LookupEnv})
	cfg := loaded.Config
	var all, ours config.Faults
	if err != nil && !errors.As(err, &all) {
		return cfg, err
	}
	for _, n := range all {
		if n.Key == "" || strings.HasPrefix(n.Key, "cluster") || n.Key == "admin.listen" {
			ours = append(ours, n)
		}
	}
	if ours != nil {
		return cfg, Fault(ours, cli.Advice{Means: "Nothing was done.", Todo: "Correct the errors listed above."})
	}
	return cfg, nil
}
