//go:build !documents

// Command ticketing is the lock server, together with the commands for using and managing it. docs/reference/COMMANDS.md describes each
// command.
//
// This package only assembles the program. The commands are implemented in the packages under internal whose names end in "cmd",
// and their shared code is in internal/cli. Start reading at allCommands.
package main

import (
	"context"
	"os"
)

func main() {
	os.Exit(execute(context.Background(), newProgram(), os.Args[1:]))
}
