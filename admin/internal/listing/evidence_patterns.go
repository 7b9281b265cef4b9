package listing

import (
	"strings"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

const (
	// renamePause is how often the learned patterns are read again, in ms.
	renamePause = units.MinuteMillis
	// A program's patterns with one prefix are judged together if there are more than maxAlikePatterns.
	maxAlikePatterns = 12
	// maxPrefixes limits the prefixes whose patterns are counted.
	maxPrefixes = 1024
)

// patterns is the state of Evidence.setPattern.
type patterns struct {
	wildcards grouping.Wildcards
	learnedAt units.Millis
	ofPrefix  map[grouping.Group]map[string]bool
	isStale   bool // some samples have a pattern that they wouldn't get now
}

// learnPatterns takes over what the request counts have learned.
func (e *Evidence) learnPatterns(at units.Millis) {
	if at-e.learnedAt < renamePause {
		return
	}
	e.learnedAt, e.ofPrefix = at, map[grouping.Group]map[string]bool{}
	e.wildcards = e.Wildcards((at - problems.Revisable).Time(), at.Time())
	e.window.Rename(e.setPattern)
}

// alignPatterns gives all calls of a key the same pattern, so that none seems to move from one to another.
func (e *Evidence) alignPatterns(in *problems.Input) {
	if !e.isStale {
		return
	}
	e.isStale = false
	e.window.Rename(e.setPattern)
	for _, h := range in.Holds {
		e.setPattern(&h.Call)
	}
	for _, h := range in.Harms {
		e.setPattern(&h.Call)
	}
}

func (e *Evidence) setPattern(c *problems.Call) {
	c.Namespace, _ = scope.NamespaceOf(e.past.Namespaces, c.Key)
	if j := e.past.Jobs[c.Key]; j != nil {
		c.Pattern = placeOfJob(j)
		return
	}
	g := grouping.Group{Owner: grouping.Owner{Namespace: c.Namespace, Program: c.Program}}
	g.Pattern = grouping.Pattern(c.Key, c.Namespace)
	g.Pattern = e.wildcards.Apply(g)
	c.Pattern = g.Pattern
	if prefix := (grouping.Group{Owner: g.Owner, Pattern: g.Prefix()}); prefix.Pattern != "" {
		e.see(prefix, g.Pattern)
		if len(e.ofPrefix[prefix]) > maxAlikePatterns {
			c.Pattern = prefix.Pattern
		}
	}
}

func (p *patterns) see(prefix grouping.Group, pattern string) {
	if p.ofPrefix[prefix] == nil && len(p.ofPrefix) < maxPrefixes {
		p.ofPrefix[prefix] = map[string]bool{}
	}
	seen := p.ofPrefix[prefix]
	if seen != nil && !seen[pattern] && len(seen) <= maxAlikePatterns {
		seen[strings.Clone(pattern)] = true
		p.isStale = p.isStale || len(seen) > maxAlikePatterns
	}
}
