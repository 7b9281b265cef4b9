// Package web embeds the files that browsers load for the console and the manual. Start at static/js/main.js.
//
// The console is a single generated file with all scripts and style sheets. So a browser needs one request for it,
// and can't mix two versions, even if a load balancer sends each request to another node. The file is committed, so
// that building the program needs only Go. Run "go generate ./web" after you change one of its sources.
package web

import (
	"embed"
	"io/fs"
)

//go:generate go run ./gen

// static has the console with the licenses of its libraries, and the four files that the manual's pages load.
//
//go:embed static/*.html static/icon.svg static/generated/console.js static/vendor/VENDOR.json static/vendor/LICENSE.*
//go:embed static/css/base.css static/css/manual.css static/js/theme.js static/js/manual.js
var static embed.FS

// Files returns the embedded files. index.html is at the root.
func Files() fs.FS {
	files, err := fs.Sub(static, "static")
	if err != nil {
		panic(err) // can't happen: the directory is embedded
	}
	return files
}
