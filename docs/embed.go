// Package docs embeds the pages of the manual in the program, so that admin/manual can serve them in the console.
package docs

import "embed"

// Files has the pages, with their pictures and examples.
//
//go:embed README.md */*.md openapi.yaml examples images
var Files embed.FS
