package nodeconfig

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/bundle/threeway"
)

// Origins returns the settings that are set, the client tokens and the admin credentials, each with the file or
// variable from which it comes. It contains no secret.
func (l *Loaded) Origins() []config.Setting {
	isDefault := func(s config.Setting) bool { return s.Source == "default" }
	list := slices.DeleteFunc(l.Config.Settings(), isDefault)

	inFile := func(t config.Token) bool { return !strings.HasPrefix(t.Name(), "client_tokens:") }
	tokenOrigin := l.originInList(tokensFile, l.Config.ClientTokensFile)
	for _, t := range l.Config.ClientTokens {
		if inFile(t) {
			list = append(list, config.Setting{Key: apitypes.ClientCredential, Value: t.Name(), Source: tokenOrigin(t.Name(), string(t.Secret()))})
		}
	}
	credentialOrigin := l.originInList(credentialsFile, l.Config.Admin.CredentialsFile)
	for _, c := range l.Credentials {
		list = append(list, config.Setting{Key: apitypes.AdminCredential, Value: c.Name + ", " + c.Role.String(), Source: credentialOrigin(c.Name)})
	}
	return list
}

// originInList returns a function that finds the file of the entry that has one of several IDs.
func (l *Loaded) originInList(name, path string) func(ids ...string) string {
	merged, isMerged := l.Config.MergedContent(path)
	if !isMerged {
		return func(...string) string { return path }
	}

	inEffect, _ := parseList(name, merged) // both were valid when they were merged
	delivered, _ := l.delivered(name)
	received, _ := parseList(name, delivered)
	ours, theirs := threeway.Texts(inEffect), threeway.Texts(received)
	file, _ := l.record.file(name)
	if l.taken() != nil {
		file.Stored = recordFile
	}
	return func(ids ...string) string {
		isReceived := func(id string) bool { return ours[id] != "" && ours[id] == theirs[id] }
		if slices.ContainsFunc(ids, isReceived) {
			return l.store.path(file.Stored)
		}
		return path
	}
}
