package cli

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// EnvPrefix begins the names of the program's own variables.
const EnvPrefix = "TICKETING_"

// foreignEnv matches NAME=VALUE of the variables with the prefix that are meant for others.
var foreignEnv = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^TICKETING_(` +
		// Kubernetes sets these for each service whose name starts with "ticketing".
		`(\w+_)?(SERVICE_HOST=|SERVICE_PORT(_\w+)?=|PORT=(tcp|udp|sctp)://|PORT_\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?=)` +
		// A bundle's compose.yaml and the project's tests read these.
		`|UID=|GID=|TEST_)`)
})

// libraryEnv are the variables that the libraries read besides those of the commands.
var libraryEnv = []string{"TICKETING_URL", "TICKETING_POLL"}

// KnownEnv returns the variables that any command or library reads or sets. They often share an environment.
func KnownEnv() []string {
	names := slices.Clone(libraryEnv)
	for _, k := range config.Keys() {
		names = append(names, k.Env)
	}
	for _, v := range slices.Concat(ClientEnv, AdminEnv, JobEnv, ServeEnv) {
		names = append(names, v.Name)
	}
	return names
}

// UnknownEnv returns a warning for each variable that has the prefix but no effect. It shows no
// values, because they may be secrets.
func (p *Program) UnknownEnv() (warnings config.Warnings) {
	known := KnownEnv()
	for _, entry := range p.Env {
		name, value, _ := strings.Cut(entry, "=")
		meant := strings.ToUpper(input.Trim(name))
		if !strings.HasPrefix(meant, EnvPrefix) || value == "" || slices.Contains(known, name) || foreignEnv().MatchString(entry) {
			continue
		}
		nearest := slices.MinFunc(known, func(a, b string) int { return input.EditDistance(meant, a) - input.EditDistance(meant, b) })
		warnings = append(warnings, config.Note{Source: "environment " + name, Text: "unknown variable is ignored; the nearest name is " + nearest})
	}
	return warnings
}

// warnUnknownEnv prints UnknownEnv before a command runs.
func (p *Program) warnUnknownEnv(cmd *cobra.Command) {
	switch cmd.Name() {
	case "serve": // logs them in the configured format
	case cobra.ShellCompRequestCmd: // not started by a user
	default:
		PrintWarnings(p.Stderr, p.UnknownEnv())
	}
}

// PrintWarnings prints a line for each warning.
func PrintWarnings(to io.Writer, warnings config.Warnings) {
	for _, w := range warnings {
		fmt.Fprintln(to, "warning:", Printable(w.String()))
	}
}
