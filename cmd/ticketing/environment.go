package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/job"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/input"
	"github.com/ticketing-io/ticketing/internal/lazy"
)

const envPrefix = "TICKETING_"

// foreignEnv matches NAME=VALUE of the variables with the prefix that are meant for others.
var foreignEnv = lazy.MustCompile(`^TICKETING_(` +
	// Kubernetes sets these for each service whose name starts with "ticketing".
	`(\w+_)?(SERVICE_HOST=|SERVICE_PORT(_\w+)?=|PORT=(tcp|udp|sctp)://|PORT_\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?=)` +
	// A bundle's compose.yaml and the project's tests read these.
	`|UID=|GID=|TEST_)`)

// libraryEnv are the variables that the libraries read besides those of the commands.
var libraryEnv = []string{"TICKETING_URL", "TICKETING_POLL"}

// knownEnv returns the variables that any command or library reads or sets. They often share an environment.
func knownEnv() []string {
	names := slices.Clone(libraryEnv)
	for _, k := range config.Keys() {
		names = append(names, k.Env)
	}
	for _, v := range slices.Concat(clientEnv, adminEnv, jobEnv) {
		names = append(names, v.name)
	}
	return names
}

// unknownEnv returns a warning for each variable that has the prefix but no effect. It shows no
// values, because they may be secrets.
func (p *program) unknownEnv() (warnings config.Warnings) {
	known := knownEnv()
	for _, entry := range p.env {
		name, value, _ := strings.Cut(entry, "=")
		meant := strings.ToUpper(input.Trim(name))
		if !strings.HasPrefix(meant, envPrefix) || value == "" || slices.Contains(known, name) || foreignEnv.MatchString(entry) {
			continue
		}
		nearest := slices.MinFunc(known, func(a, b string) int { return input.EditDistance(meant, a) - input.EditDistance(meant, b) })
		warnings = append(warnings, config.Note{Source: "environment " + name, Text: "unknown variable is ignored; the nearest name is " + nearest})
	}
	return warnings
}

// warnUnknownEnv prints unknownEnv before a command runs.
func (p *program) warnUnknownEnv(cmd *cobra.Command) {
	switch cmd.Name() {
	case "serve": // logs them in the configured format
	case job.GuardCommand, cobra.ShellCompRequestCmd: // not started by a user
	default:
		printWarnings(p.stderr, p.unknownEnv())
	}
}

func printWarnings(to io.Writer, warnings config.Warnings) {
	for _, w := range warnings {
		fmt.Fprintln(to, "warning:", printable(w.String()))
	}
}
