package crontab

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
)

// This file decides whether an entry names its server, and which entries use the default one.

// defaultAddr are the flags of run that name the default server.
var defaultAddr = []string{"--addr", lockcli.DefaultAddr}

func isServerFlag(word string) bool { return word == "--addr" || word == "--client-file" }

// NamesServer reports whether client flags say which server to use.
func NamesServer(flags []string) bool { return slices.ContainsFunc(flags, isServerFlag) }

// beyondDefault returns client flags without the default address, with which they begin if they have it.
func beyondDefault(flags []string) []string {
	if len(flags) >= len(defaultAddr) && slices.Equal(flags[:len(defaultAddr)], defaultAddr) {
		return flags[len(defaultAddr):]
	}
	return flags
}

// sameServer reports whether two lists of client flags give the same configuration.
func sameServer(a, b []string) bool { return slices.Equal(beyondDefault(a), beyondDefault(b)) }

// serverWords returns the words of the call's own --addr and --client-file, with their values.
func (c *call) serverWords() (words []word) {
	for i, w := range c.flags {
		name, _, _ := strings.Cut(w.text, "=")
		if isServerFlag(name) || i > 0 && isServerFlag(c.flags[i-1].text) {
			words = append(words, w)
		}
	}
	return words
}

// flagsToMove returns the flags that lead the call to a server, or nil if it stays where it is. It stays unless it uses
// the default server, as the entries of a trial do.
func (c *call) flagsToMove(server []string) []string {
	hasLocalFile := c.ClientFile != "" && len(c.serverWords()) > 0 && lockcli.IsForDefaultAddr(c.ClientFile)
	switch {
	case !sameServer(c.Server, server):
		if len(beyondDefault(c.Server)) == 0 || hasLocalFile && NamesServer(server) {
			return server
		}
	case NamesServer(server) && !NamesServer(c.Server):
		return defaultAddr
	}
	return nil
}

// mayHaveHiddenVariables reports whether run may get variables that the crontab doesn't show.
func (j *job) mayHaveHiddenVariables() bool {
	setsVariables := func(c command) bool {
		return len(c.words) > 0 && slices.Contains([]string{".", "source", "export", "eval", "set"}, c.words[0].raw)
	}
	return j.call != nil && (j.env.readsBashEnv() || slices.ContainsFunc(j.script.commands, setsVariables))
}

// otherServers returns the client files for which the job's run refuses to use the default address without its name.
func (j *job) otherServers() []string {
	m, home := j.env.machine, j.env.get("HOME")
	return remembered(&m.otherServers, home, func() []string { return lockcli.OtherServers(m.ClientDir, home) })
}

// unnamedServerProblem finds an entry for which run wouldn't guess the server. The packages' upgrade looks for the
// words with which the problem begins.
func (l *line) unnamedServerProblem() *Finding {
	j := l.job
	if NamesServer(j.call.Server) || len(j.otherServers()) == 0 {
		return nil
	}
	const problem = "the entry names no server, and a client file for another server is installed, so "
	effect := "its job doesn't start"
	if j.call.Watched {
		effect = "its runs aren't recorded"
	}
	cure := "Add " + lockcli.Choices(j.otherServers()) + ". " +
		`To add it to all entries, pass it to "ticketing crontab wrap --install".`
	if j.mayHaveHiddenVariables() {
		return l.note(problem+effect+" unless the command sets a variable for the server", cure)
	}
	return l.cannotConnect(problem+effect, cure)
}

func (l *line) cannotConnect(problem, cure string) *Finding {
	return &Finding{Line: l.number, Problem: problem, Cure: cure, CannotConnect: true}
}

// Unconnected returns the findings for the entries under run whose user couldn't connect to their server.
func (f *File) Unconnected() (findings []Finding) {
	for _, l := range f.jobs() {
		c := l.job.call
		if c == nil || c.err != nil || c.isUnknown() {
			continue
		}
		problem := cmp.Or(l.clientProblem(), l.unnamedServerProblem())
		if problem != nil && problem.CannotConnect {
			findings = append(findings, *problem)
		}
	}
	return findings
}
