package main

import (
	_ "embed" // for VERSION
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/core/lock"
)

// version is the only place that defines the version: programs, packages and images use it.
//
//go:embed VERSION
var version string

// versionJSON is the output of version --json.
type versionJSON struct {
	Version  string `json:"version"`
	Revision string `json:"revision"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
	// Level is the highest feature level that the program can open. Installers read it. It is a string,
	// like the other fields, for scripts that decode all of them alike.
	Level uint32 `json:"level,string"`
}

func newVersion(p *program) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:               "version",
		Short:             "Print the version",
		Args:              exactArgs(),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			v := thisVersion()
			if asJSON {
				return printJSON(p.stdout, v)
			}
			w := tabwriter.NewWriter(p.stdout, 0, 0, 2, ' ', 0)
			fmt.Fprintf(w, "ticketing\t%s\nrevision\t%s\ngo\t%s\nplatform\t%s\n", v.Version, v.Revision, v.Go, v.Platform)
			return printed(w.Flush())
		},
	}
	jsonFlag(cmd, &asJSON)
	return cmd
}

func thisVersion() versionJSON {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return versionJSON{
		Version:  strings.TrimSpace(version),
		Revision: vcsRevision(info.Settings),
		Go:       runtime.Version(),
		Platform: runtime.GOOS + "/" + runtime.GOARCH,
		Level:    lock.Level,
	}
}

// vcsRevision returns the commit that the binary was built from, with "+changes" if the working
// tree was modified.
func vcsRevision(settings []debug.BuildSetting) string {
	rev, dirty := "unknown", ""
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			rev = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "+changes"
		}
	}
	return rev + dirty
}
