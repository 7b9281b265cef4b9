// Package docs embeds the pages of the manual in the program, so that admin/manual can serve them in the console. It exports
// nothing.
package docs

import (
	"embed"

	"github.com/ticketing-io/ticketing/internal/base/embedded"
)

//go:embed README.md */*.md openapi.yaml examples images
var files embed.FS

func init() { embedded.Docs = files }
