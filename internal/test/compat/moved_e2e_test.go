//go:build e2e

package compat

import (
	"regexp"
	"testing"
)

// moved has today's path of each internal package that a release had elsewhere, and whose types an exported name uses.
// No other module can import such a package, so a program that uses those types never names their path.
var moved = map[string]string{
	"internal/facts":    "internal/bundle/facts",
	"internal/revision": "internal/bundle/revision",
	"internal/runs":     "internal/jobs/runs",
	"internal/kept":     "internal/base/statefile",
	"internal/certs":    "internal/base/certs",
	"internal/scope":    "internal/base/scope",

	"internal/contention": "internal/observe/contention",
}

var (
	// internalPackage matches the path before the name of a type, with or without the module.
	internalPackage = regexp.MustCompile(`(?:^| |` + regexp.QuoteMeta(module) + `/)(internal/[a-z/]+)\.`)
	typeChange      = regexp.MustCompile(`^\S+: changed from (.+) to (.+)$`)
)

// withTodaysPaths replaces the paths of moved packages in a text about a release.
func withTodaysPaths(text string) string {
	matches := internalPackage.FindAllStringSubmatchIndex(text, -1)
	for i := len(matches) - 1; i >= 0; i-- { // from the end, so that the earlier positions stay valid
		start, end := matches[i][2], matches[i][3]
		if path, hasMoved := moved[text[start:end]]; hasMoved {
			text = text[:start] + path + text[end:]
		}
	}
	return text
}

func allWithTodaysPaths(texts []string) (today []string) {
	for _, text := range texts {
		today = append(today, withTodaysPaths(text))
	}
	return today
}

// isOnlyMoved reports whether a line of apidiff is about a type that differs in nothing but the paths of moved packages.
func isOnlyMoved(line string) bool {
	m := typeChange.FindStringSubmatch(line)
	return m != nil && m[1] != m[2] && withTodaysPaths(m[1]) == m[2]
}

func TestOnlyTheListedMovesAreExcused(t *testing.T) {
	t.Parallel()
	const change = "./core/node.State.Facts: changed from *" + module + "/internal/facts.Facts to "
	for to, want := range map[string]bool{
		"*" + module + "/internal/bundle/facts.Facts": true,
		module + "/internal/bundle/facts.Facts":       false,
		"*" + module + "/internal/bundle/facts.Other": false,
		"*" + module + "/internal/base/facts.Facts":   false,
	} {
		if got := isOnlyMoved(change + to); got != want {
			t.Errorf("to %s: got %t", to, got)
		}
	}
}
