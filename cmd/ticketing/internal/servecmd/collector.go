package servecmd

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/deploy/bundle/collector"
)

// setCollectorVariables sets the OTEL_* variables from the files beside a configuration file, which may be "".
// It changes the process's environment too, because OpenTelemetry's exporters read that directly.
func setCollectorVariables(p *cli.Program, configFile string) error {
	if configFile == "" {
		return nil
	}
	variables, err := collector.Variables(filepath.Dir(configFile), p.LookupEnv)
	for name, value := range variables {
		p.Env = append(p.Env, name+"="+value)
		err = errors.Join(err, os.Setenv(name, value))
	}
	return err
}
