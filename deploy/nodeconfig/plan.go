package nodeconfig

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// planOf returns what changes between two configurations, apart from what needs a restart or install.sh.
func planOf(old, next *Loaded) apitypes.BundlePlan {
	plan := apitypes.BundlePlan{
		Files: changedFiles(old, next), Settings: changedSettings(old, next), Kept: append([]string{}, next.Kept...),
		Added: []apitypes.BundleCredential{}, Revoked: []apitypes.BundleCredential{}, Changed: []apitypes.BundleCredential{},
	}

	before, after := old.secrets(), next.secrets()
	for _, s := range before {
		if !slices.ContainsFunc(after, s.sameSecret) {
			plan.Revoked = append(plan.Revoked, s.BundleCredential)
		}
	}
	for _, s := range after {
		i := slices.IndexFunc(before, s.sameSecret)
		switch {
		case i < 0:
			plan.Added = append(plan.Added, s.BundleCredential)
		case before[i].rights != s.rights:
			plan.Changed = append(plan.Changed, s.BundleCredential)
		}
	}
	plan.Revoked = append(plan.Revoked, withdrawnSince(old, next)...)
	plan.Added = append(plan.Added, withdrawnSince(next, old)...)
	return plan
}

// withdrawnSince returns the operators who have a certificate that only the second configuration withdraws.
func withdrawnSince(first, second *Loaded) (list []apitypes.BundleCredential) {
	for _, w := range second.CredentialRevision().Withdrawn {
		if !first.CredentialRevision().Withdrawn.Covers(w.Name, w.Through) {
			list = append(list, apitypes.BundleCredential{Kind: apitypes.OperatorCredential, Name: w.Name})
		}
	}
	return list
}

func changedFiles(old, next *Loaded) []string {
	all := maps.Clone(old.contents)
	maps.Copy(all, next.contents)
	names := []string{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !bytes.Equal(old.tidied(name), next.tidied(name)) {
			names = append(names, name)
		}
	}
	return names
}

// tidied returns a file's content. It tidies a PEM file as a description does, or each change from the console
// would seem to change that file too.
func (l *Loaded) tidied(name string) []byte {
	text, err := input.Decode(l.contents[name])
	if err != nil || !strings.HasSuffix(name, ".pem") {
		return l.contents[name]
	}
	return input.CleanPEM(text)
}

func changedSettings(old, next *Loaded) []apitypes.SettingChange {
	before, after := old.values(), next.values()
	all := maps.Clone(before)
	maps.Copy(all, after)
	changes := []apitypes.SettingChange{}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if before[key] == after[key] {
			continue
		}
		name, _, _ := strings.Cut(key, " ")
		changes = append(changes, apitypes.SettingChange{Key: name, From: before[key], To: after[key]})
	}
	return changes
}

// values returns the settings, with the names that files have in the bundle. The key of a section in a list is
// that of the list and the section's name, because its position changes when another one is removed.
func (l *Loaded) values() map[string]string {
	var pairs []string
	for _, path := range slices.Backward(slices.Sorted(maps.Values(l.files()))) { // a path before its prefixes
		pairs = append(pairs, path, l.nameOf(path))
	}
	names := strings.NewReplacer(pairs...)

	values := map[string]string{}
	add := func(key, value string) {
		values[key] = strings.TrimPrefix(values[key]+"; "+names.Replace(value), "; ")
	}
	for _, s := range l.Config.Settings() {
		hasPosition := strings.Contains(s.Key, "[") // such sections are named below, because their order means nothing
		if !hasPosition {
			add(s.Key, s.Value)
		}
	}
	for _, n := range l.Config.Namespaces {
		add(fmt.Sprintf("namespace %q", n.Prefix), n.String())
	}
	for _, r := range l.Config.Receivers {
		add("webhook.receiver "+r.Name, r.String())
	}
	for _, g := range l.Config.Admin.OIDC.Grants {
		add(fmt.Sprintf("admin.oidc.grant %s %q", g.Condition, g.Value), g.String())
	}
	return values
}

// secret is something that gives access to a node.
type secret struct {
	apitypes.BundleCredential
	id     string // is the same for the same secret
	rights any    // comparable
}

func (s secret) sameSecret(other secret) bool { return s.Kind == other.Kind && s.id == other.id }

func (l *Loaded) secrets() []secret {
	var list []secret
	add := func(kind, name, id string, rights any) {
		list = append(list, secret{apitypes.BundleCredential{Kind: kind, Name: name}, id, rights})
	}
	for _, t := range l.clientTokens() {
		add(apitypes.ClientCredential, t.Name(), sumOf(t.Secret()), nil)
	}
	for _, c := range l.Credentials {
		rights := c
		rights.Name, rights.Expires = "", c.Expires.UTC()
		add(apitypes.AdminCredential, c.Name, hex.EncodeToString(c.Hash[:]), rights)
	}
	for _, file := range []string{l.Config.Cluster.CA, l.Config.TLS.ClientCA} {
		for _, ca := range certs.Authorities(l.pem(file)) {
			name := l.nameOf(file)
			add(apitypes.CACredential, ca.Subject.CommonName+" in "+name, name+sumOf(ca.RawSubjectPublicKeyInfo), nil)
		}
	}
	return list
}
