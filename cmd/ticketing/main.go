//go:build !documents

// Command ticketing is the lock server, with commands to use and to manage it. docs/COMMANDS.md
// describes each command.
//
// This package only assembles the program. Each group of commands is a package in internal whose name ends in "cmd",
// and what the groups share is in internal/cli. Start reading at allCommands.
package main

import (
	"context"
	"os"
)

func main() {
	os.Exit(execute(context.Background(), newProgram(), os.Args[1:]))
}
