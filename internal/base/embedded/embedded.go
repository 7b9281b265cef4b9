// Package embedded passes the manual's pages and the commands' help to package manual, which can't import them directly. The
// pages can only be embedded by a package in the directory docs, and anything that package exported would become public API. The
// help comes from the main package, which is the only one that knows all commands.
package embedded

import "embed"

// Docs has the files of the directory docs, if the program imports that package.
var Docs embed.FS

// Commands returns the text that replaces docs/reference/COMMANDS.md. It is nil in a program without the commands.
var Commands func() string
