package rollout

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

// The causes of an Exclusion.
const (
	ByToken       = "token"
	ByNamespace   = "namespace"
	ByCertificate = "certificate"
	ByAddress     = "address"
)

// clientCAs is the file with the CAs of the clients' certificates.
const clientCAs = "tls/client-ca.pem"

// Exclusion is a part of a change that shuts out clients.
type Exclusion struct {
	Cause   string `json:"cause"`
	Message string `json:"message"` // what changes, and what the server can't know
	Uses    []Use  `json:"clients"`
}

// findAffected fills in ShutOut, Affected and AffectedUnknown.
//
// They are only a warning, because no node sees a client's file: a connection keeps the token with which it was opened,
// also when its client has a new file and will reconnect with that.
func (r *Rollout) findAffected(ctx context.Context, p *Plan) {
	// Clients are connected to the leader. On a node that is behind, the same name can stand for an older token.
	nodes := p.validated()
	if len(nodes) == 0 {
		return
	}
	leads := func(n Node) bool {
		m := members(p.Members).find(n.ID)
		return m != nil && m.Role == apitypes.RoleLeader
	}
	if i := slices.IndexFunc(nodes, leads); i >= 0 {
		nodes = nodes[i : i+1]
	}
	revoked, prefixes := revokedOnAll(nodes), changedPrefixes(&nodes[0].Changes)
	byFile := append(r.byCertificate(ctx, &nodes[0]), r.byAddress(p)...)
	if revoked == nil && prefixes == nil && byFile == nil {
		return
	}

	clients := Clients{Incomplete: true}
	if p.Members != nil {
		clients = r.Cluster.Clients(ctx)
	}
	uses := clients.identified()
	p.AffectedUnknown = clients.Incomplete
	p.Affected = slices.DeleteFunc(slices.Clone(clients.Open), func(c Connection) bool { return !slices.Contains(revoked, c.Token) })

	could, can := node.MayLock(clients.Namespaces), node.MayLock(r.Bundle.nextNamespaces(clients.Namespaces, prefixes))
	if revoked != nil {
		message := "the nodes no longer accept the token " + strings.Join(revoked, " or ") + ". Clients with a new one in their file stay."
		p.ShutOut = append(p.ShutOut, Exclusion{ByToken, message, losers(uses, revoked, could)})
	}
	loses := func(token, key string) bool { return could(token, key) && !can(token, key) }
	p.ShutOut = append(p.ShutOut, byNamespace(uses, r.Bundle.keptTokens(&nodes[0].Changes, clients.Open), prefixes, loses)...)
	for _, e := range byFile {
		e.Uses = append([]Use{}, uses...)
		p.ShutOut = append(p.ShutOut, e)
	}
}

// losers returns the uses that lose their key if they have one of some tokens. Those whose token is known come first.
func losers(uses []Use, tokens []string, loses func(token, key string) bool) []Use {
	known, possible := []Use{}, []Use{}
	for _, u := range uses {
		if u.Token != "" {
			if slices.Contains(tokens, u.Token) && loses(u.Token, u.Key) {
				known = append(known, u)
			}
			continue
		}
		for _, token := range tokens {
			if loses(token, u.Key) {
				u.IfToken = append(u.IfToken, token)
			}
		}
		if u.IfToken != nil {
			possible = append(possible, u)
		}
	}
	return append(known, possible...)
}

// byNamespace returns the exclusion for the tokens that lose keys in the namespaces with some prefixes, if any do.
func byNamespace(uses []Use, tokens, prefixes []string, loses func(token, key string) bool) []Exclusion {
	var parts []string
	for _, prefix := range prefixes {
		names := slices.DeleteFunc(slices.Clone(tokens), func(token string) bool { return !loses(token, prefix) })
		if len(names) > 0 {
			parts = append(parts, fmt.Sprintf("%q no longer allows the token %s", prefix, strings.Join(names, " or ")))
		}
	}
	if parts == nil {
		return nil
	}
	return []Exclusion{{ByNamespace, strings.Join(parts, "; ") + ".", losers(uses, tokens, loses)}}
}

// keptTokens returns the names of the tokens that a node accepts before and after its changes.
func (b *Bundle) keptTokens(changes *apitypes.BundlePlan, open []Connection) []string {
	names := slices.Clone(b.Tokens)
	for _, c := range open { // a token can have been added on the node
		names = append(names, c.Token)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		token := apitypes.BundleCredential{Kind: apitypes.ClientCredential, Name: name}
		isGone := slices.Contains(changes.Revoked, token) && !slices.Contains(b.Tokens, name)
		return name == "" || isGone || slices.Contains(changes.Added, token)
	})
}

// changedPrefixes returns the prefixes of the namespaces that a node would add, change or remove.
func changedPrefixes(changes *apitypes.BundlePlan) (prefixes []string) {
	for _, s := range changes.Settings {
		quoted, err := strconv.QuotedPrefix(cmp.Or(s.To, s.From)) // see config.Namespace.String
		if s.Key == "namespace" && err == nil {
			prefix, _ := strconv.Unquote(quoted) // QuotedPrefix has checked it
			prefixes = append(prefixes, prefix)
		}
	}
	return prefixes
}

// nextNamespaces returns the namespaces of a node after it has changed those with some prefixes. The others stay as they
// are, also if they were edited on its machine.
func (b *Bundle) nextNamespaces(current []config.Namespace, prefixes []string) []config.Namespace {
	changes := func(n config.Namespace) bool { return slices.Contains(prefixes, n.Prefix) }
	next := slices.DeleteFunc(slices.Clone(current), changes)
	for _, n := range b.Namespaces {
		if changes(n) {
			next = append(next, n)
		}
	}
	return next
}

// deniedHolders returns a refusal if a namespace is known to shut out a holder or waiter.
func (r *Rollout) deniedHolders(p *Plan) []Problem {
	for _, e := range p.ShutOut {
		if e.Cause != ByNamespace || len(e.Uses) == 0 || e.Uses[0].Token == "" {
			continue
		}
		u := e.Uses[0]
		token, prefix := strings.TrimSuffix(u.Token, config.NextTokenSuffix), r.Bundle.prefixOf(u.Key)
		return []Problem{{
			Message: fmt.Sprintf("this would shut out the %s of %s, which has the token %s", u.Kind, u.Key, u.Token),
			Hint: fmt.Sprintf("To allow that token for now: ticketing generate add-client %s %s --prefix %s --apply\n"+
				"When such jobs have ended, or to end them: ticketing apply %[1]s", r.Bundle.Dir, token, display.ShellWord(prefix)),
		}}
	}
	return nil
}

// prefixOf returns the longest prefix of a namespace that contains a key, or the key if none does.
func (b *Bundle) prefixOf(key string) string {
	longest := ""
	for _, n := range b.Namespaces {
		if strings.HasPrefix(key, n.Prefix) && len(n.Prefix) > len(longest) {
			longest = n.Prefix
		}
	}
	return cmp.Or(longest, key)
}

// needsFile returns an exclusion for all clients that lack something in their file.
func needsFile(cause, change, lack string) Exclusion {
	return Exclusion{Cause: cause,
		Message: change + ". The nodes can't see the clients' files. These clients fail at their next connection if their file " + lack + ":"}
}

// byCertificate returns the exclusions that the changes of TLS on a node cause, without their Uses.
func (r *Rollout) byCertificate(ctx context.Context, n *Node) (list []Exclusion) {
	add := func(change, lack string) { list = append(list, needsFile(ByCertificate, change, lack)) }
	certificate, clientCA := n.setting("tls.cert"), n.setting("tls.client_ca")
	switch {
	case certificate.From == "" && certificate.To != "":
		add("TLS is turned on", "is without TLS")
	case certificate.From != "" && certificate.To == "":
		add("TLS is turned off", "still has TLS")
	case slices.Contains(n.Changes.Files, ServerCertificate) && !r.Cluster.KeepsIssuer(ctx, n.ID):
		add("the nodes' certificates may be from another CA than before", "lacks that CA")
	}

	isClientCA := func(c apitypes.BundleCredential) bool {
		return c.Kind == apitypes.CACredential && strings.HasSuffix(c.Name, clientCAs)
	}
	turnedOff := clientCA.From != "" && clientCA.To == ""
	switch {
	case clientCA.From == "" && clientCA.To != "":
		add("clients need a certificate", "has none")
	case slices.ContainsFunc(n.Changes.Revoked, isClientCA) && !turnedOff:
		add("a CA of client certificates is no longer trusted", "has a certificate from it")
	}
	return list
}

// setting returns the change of a setting, or the zero value.
func (n *Node) setting(key string) apitypes.SettingChange {
	i := slices.IndexFunc(n.Changes.Settings, func(s apitypes.SettingChange) bool { return s.Key == key })
	if i < 0 {
		return apitypes.SettingChange{}
	}
	return n.Changes.Settings[i]
}

// byAddress returns the exclusions that changed addresses cause, without their Uses.
func (r *Rollout) byAddress(p *Plan) (list []Exclusion) {
	var gone, added []string
	for _, m := range p.Members {
		stays := slices.ContainsFunc(r.Bundle.Nodes, func(n config.Member) bool { return n.Client == m.Client })
		isOurs := r.Bundle.has(m.ID) || slices.Contains(r.Bundle.Removed, m.ID)
		if isOurs && !stays && m.Health != apitypes.Unreachable {
			gone = append(gone, m.Client)
		}
	}
	for _, n := range p.Nodes {
		isKnown := slices.ContainsFunc(p.Members, func(m apitypes.Member) bool { return m.Client == n.Client })
		if p.Members != nil && !isKnown {
			added = append(added, n.Client)
		}
		for _, key := range []string{"listen", "http.listen"} {
			if s := n.setting(key); s.From != "" {
				gone = append(gone, fmt.Sprintf("%s (%s of %s)", s.From, key, n.ID))
			}
		}
	}

	if gone != nil {
		list = append(list, needsFile(ByAddress, "the cluster stops serving at "+strings.Join(gone, ", "), "lists no other address"))
	}
	if added != nil && r.Bundle.Unverified {
		change := "a node at " + strings.Join(added, " or ") + " can become the leader, and clients without a CA connect only to the addresses that they know"
		list = append(list, needsFile(ByAddress, change, "lacks the leader's"))
	}
	return list
}
