package deploycmd

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// maxUnitFile limits a unit or a file of variables, in bytes.
	maxUnitFile = 1 << 20
	// systemctlTime limits the question for systemd's own variables.
	systemctlTime = 10 * time.Second
)

// checkVariables returns a fault if the service on the machine at root has a variable with which this version
// refuses to start. The variables of the admin's shell don't count, because the service never gets them.
func checkVariables(ctx context.Context, root string) error {
	set := serviceVariables(ctx, root)
	var lines []string
	for _, note := range config.UnprefixedVariables(func(name string) (string, bool) { return set[name], true }) {
		lines = append(lines, note.Source+": "+note.Text)
	}
	if lines == nil {
		return nil
	}
	return cli.NewFault(exitcode.Error, errors.New("the server would not start:\n  "+strings.Join(lines, "\n  ")),
		"Nothing was changed.",
		`Correct the variables, and install again. "systemctl cat ticketing" shows where they are set.`)
}

// serviceVariables returns the variables of the service's next start. It reads the files, because systemd may not
// have loaded them yet. A value is only good for telling whether it is empty.
func serviceVariables(ctx context.Context, root string) map[string]string {
	var assignments []string
	if root == "/" {
		ctx, cancel := context.WithTimeout(ctx, systemctlTime)
		defer cancel()
		out, _ := exec.CommandContext(ctx, "systemctl", "show-environment").Output() // systemd may not be running
		assignments = strings.Split(string(out), "\n")
	}

	unit := unitWords(root)
	assignments = append(assignments, unit["Environment"]...)
	files := append([]string{"/etc/ticketing/ticketing.env", "/etc/ticketing/local.env"}, unit["EnvironmentFile"]...)
	for _, file := range files {
		assignments = append(assignments, unitLines(filepath.Join(root, strings.TrimPrefix(file, "-")))...)
	}

	const padding = "\"' \t\r"
	set := map[string]string{}
	for _, assignment := range assignments {
		name, value, _ := strings.Cut(assignment, "=")
		set[strings.Trim(name, padding)] = strings.Trim(value, padding)
	}
	for _, name := range unit["UnsetEnvironment"] {
		delete(set, strings.Trim(name, padding))
	}
	return set
}

// unitWords returns the words of each key in the service's unit and its drop-ins. An empty value resets its key.
func unitWords(root string) map[string][]string {
	files := []string{filepath.Join(root, "etc/systemd/system/ticketing.service")}
	for _, dir := range []string{"usr/lib", "run", "etc"} {
		dropIns, _ := filepath.Glob(filepath.Join(root, dir, "systemd/system/ticketing.service.d/*.conf"))
		files = append(files, dropIns...)
	}

	words := map[string][]string{}
	for _, file := range files {
		for _, line := range unitLines(file) {
			key, value, _ := strings.Cut(line, "=")
			key, added := strings.TrimSpace(key), strings.Fields(value)
			if len(added) == 0 {
				delete(words, key)
			}
			words[key] = append(words[key], added...)
		}
	}
	return words
}

// unitLines returns the lines of a file, with their continuations. Most of these files are optional, so one that
// can't be read has none.
func unitLines(file string) []string {
	data, _ := input.ReadBytes(file, maxUnitFile)
	return strings.Split(strings.ReplaceAll(string(data), "\\\n", " "), "\n")
}
