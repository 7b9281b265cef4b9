//go:build !documents

// Command ticketing is the lock server, with commands to use and to manage it. docs/COMMANDS.md
// describes each command. Start reading at newRoot, which lists them.
//
// Each file is named after its command. The commands share these files:
//
//   - client_flags.go: flags and connection of the commands that acquire and release locks
//   - remote_*.go: the same for the commands that manage a server or a cluster
//   - exit.go, fault.go: exit codes and error messages
//   - output.go, format.go: output as JSON and as text
//
// The larger parts are packages in internal: instance for serve, job for run, adminclient, and bench.
package main

import (
	"context"
	"os"
)

func main() {
	os.Exit(run(context.Background(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr, os.Environ()))
}
