//go:build e2e && unix

package librarytest

import (
	"regexp"
	"strings"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// lossPhrases has what every library's error says for each reason. A group is the length of the cause.
var lossPhrases = map[string]*regexp.Regexp{
	"pause":   regexp.MustCompile(`this process was paused for at least ([\d.]+) ?s`),
	"outage":  regexp.MustCompile(`no server answered for ([\d.]+) ?s`),
	"timeout": regexp.MustCompile(`no answer within`),
	"token":   regexp.MustCompile(`the server no longer accepts the client token`),
	"maximum": regexp.MustCompile(`its maximum`),
	"admin":   regexp.MustCompile(`an admin released|by an admin`),
}

// lossReason returns the reasons that the driver's latest error gives. A cause counts only if its length is at least
// the seconds in the argument.
func (p *play) lossReason(least, _ string) string {
	var reasons []string
	for reason, phrase := range lossPhrases {
		match := phrase.FindStringSubmatch(p.lastAnswer)
		if match == nil {
			continue
		}
		if len(match) > 1 && least != "" && p.duration(strings.Split(match[1], ".")[0]) < p.duration(least) {
			reason = "short-" + reason
		}
		reasons = append(reasons, reason)
	}
	return listed(reasons)
}

// revocableFile returns the client file of a server that only this case uses, so that it can revoke the token.
func (p *play) revocableFile() string {
	if p.revocable == nil {
		p.revocable = testcluster.Start(p.t, testcluster.Options{Single: true})
	}
	server := p.revocable.Nodes[0]
	return p.clientFile(p.t, server.Addr, server.HTTP, p.revocable.Token())
}

func (p *play) revokeToken(string) {
	setTokens(p.t, p.revocable, testcluster.Client+" the-token-that-replaces-the-revoked-one\n")
}
