//go:build e2e && unix

package compat

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Today's program must have all names of the latest release.
func TestReleasedNamesStillWork(t *testing.T) {
	t.Parallel()
	if dir := os.Getenv("RECORD"); dir != "" { // by record.sh
		source := released.Source(t, os.Getenv("COMMIT"))
		o := observe(t, os.Getenv("PROGRAM"), source)
		for name, list := range map[string][]string{
			"names.txt": slices.Collect(maps.Keys(o.names)), "python.txt": pythonAPI(t, source), "java.txt": javaAPI(t, source),
			"node.txt": nodeAPI(t, source),
		} {
			check(t, os.WriteFile(filepath.Join(dir, name), []byte(strings.Join(list, "\n")+"\n"), 0o644))
		}
		execute(t, o.dir, "cp", "a/audit.jsonl", dir)
		return
	}
	o := observe(t, testenv.Program(t), root)
	for _, name := range recorded(t, released.Latest, "names.txt") {
		if !o.has(name) && !isRemovalAnnounced(name) {
			t.Errorf("the latest release has this, but today's program doesn't: %s", name)
		}
	}
	for _, name := range []string{
		"command gone", "command generate gone", "flag serve --gone", "key trace.gone", "variable GONE", "parameter /api/v1/keys gone",
	} {
		if o.has(name) {
			t.Errorf("the test would not notice the removal of: %s", name)
		}
	}
}

// recorded returns the lines of a list that record.sh has written.
func recorded(t *testing.T, release, file string) []string {
	return lines(read(t, "testdata", release, file))
}

func lines(text string) []string { return strings.Split(strings.TrimSpace(text), "\n") }

// has reports whether the program has a name. It tries those that it has not seen, which may be hidden.
func (o *observer) has(name string) bool {
	if o.names[name] {
		return true
	}
	switch kind, rest, _ := strings.Cut(name, " "); kind {
	case "command":
		out, _, _ := o.run(rest + " --help")
		return strings.Contains(out, "Usage:\n  ticketing "+rest+" ")
	case "flag":
		_, log, _ := o.run(rest + "=1 --help")
		return !strings.Contains(log, "unknown")
	case "parameter":
		// A known parameter gets as far as the check for duplicates, and so starts no stream.
		path, parameter, _ := strings.Cut(rest, " ")
		answer, _ := o.ask(path+"?"+parameter+"=1&"+parameter+"=1", "")
		return strings.Contains(answer, "duplicate parameter")
	case "key":
		return setsSomething(config.Sources{File: "old.toml", Data: []byte(rest + ` = "1"`)})
	case "variable":
		value := "info"
		if strings.HasSuffix(rest, "LOG_FORMAT") {
			value = "json"
		}
		return setsSomething(config.Sources{Env: func(name string) (string, bool) {
			return map[string]string{rest: value}[name], name == rest
		}})
	}
	return false
}

func setsSomething(from config.Sources) bool {
	c, _, _ := config.Load(from) // an invalid value has a source too
	return slices.ContainsFunc(c.Settings(), func(s config.Setting) bool { return s.Source != "default" })
}
