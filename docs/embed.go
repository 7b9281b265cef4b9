// Package docs compiles the manual into the program. It exports nothing: internal/manual serves its files.
package docs

import (
	"embed"

	"github.com/ticketing-io/ticketing/internal/base/embedded"
)

//go:embed *.md openapi.yaml examples images
var files embed.FS

func init() { embedded.Docs = files }
