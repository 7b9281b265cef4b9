// Package embedded passes the manual's files from package docs to package manual. Only a package in docs can embed
// them, and whatever that exported would be public API.
package embedded

import "embed"

// Docs has the files of the directory docs, if the program imports that package.
var Docs embed.FS
