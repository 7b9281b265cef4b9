// Package embedded passes the manual's texts to package manual, which can't import their owners. Only a package in docs can embed
// its files, and whatever that exported would be public API. Only the main package knows all commands.
package embedded

import "embed"

// Docs has the files of the directory docs, if the program imports that package.
var Docs embed.FS

// Commands returns the text that replaces docs/COMMANDS.md. It is nil in a program without the commands.
var Commands func() string
