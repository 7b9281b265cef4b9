package deploy

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// AddClient adds a client to a bundle, and lets it use the namespaces with some prefixes. It creates those
// that don't exist.
func AddClient(b *Bundle, c Client, prefixes []string, o Options) (Change, error) {
	s, err := b.Spec()
	if err != nil {
		return Change{}, err
	}
	if slices.Contains(s.Clients, c) && prefixes == nil {
		return Change{}, fmt.Errorf("the bundle already has the client %q: to replace its token, use rotate-token", c.Name)
	}

	var steps []string
	if !slices.Contains(s.Clients, c) {
		s.Clients = append(s.Clients, c)
		steps = []string{s.deliverStep(c.Name)}
	}
	for _, prefix := range prefixes {
		s.admit(c.Name, prefix)
	}
	change, err := updateSpec(b, s, o, steps...)
	if err != nil {
		return Change{}, err
	}

	for _, prefix := range prefixes {
		last, _ := utf8.DecodeLastRuneInString(prefix)
		if unicode.IsLetter(last) || unicode.IsDigit(last) {
			text := fmt.Sprintf("%q doesn't end with a separator, so it also covers keys such as %q. If you meant %q, change it in %s",
				prefix, prefix+"2/job", prefix+"/", SpecFile)
			change.Bundle.Notes = append(change.Bundle.Notes, Note{"prefix", text})
		}
	}
	return change, nil
}

// deliverStep returns the step that brings a client its file.
func (s *Spec) deliverStep(client string) string {
	return fmt.Sprintf("Give the client DIR/%s/%s.%s", clientDir(client), clientfile.Name, s.installerHint(client))
}

// namespaceTables returns the tables [[settings.namespace]]. A change of a table changes the Spec.
func (s *Spec) namespaceTables() []map[string]any { return tablesOf(s.Settings[namespaceSetting]) }

// tablesOf returns the tables in a setting that is a list.
func tablesOf(setting any) (tables []map[string]any) {
	list, _ := setting.([]any)
	for _, item := range list {
		if table, ok := item.(map[string]any); ok {
			tables = append(tables, table)
		}
	}
	return tables
}

// admit lets a client acquire the keys with a prefix.
func (s *Spec) admit(client, prefix string) {
	for _, table := range s.namespaceTables() {
		if table["prefix"] != prefix {
			continue
		}
		removeName(table, "observers", client)
		// Without a list, the namespace admits all clients, and a list would shut the others out.
		clients, isListed := table["clients"].([]any)
		if isListed && !slices.Contains(clients, any(client)) {
			table["clients"] = append(clients, client)
		}
		return
	}

	list, _ := s.Settings[namespaceSetting].([]any)
	settings := map[string]any{}
	maps.Copy(settings, s.Settings)
	settings[namespaceSetting] = append(list, map[string]any{"prefix": prefix, "clients": []any{client}})
	s.Settings = settings
}

// removeName removes a name from a list in a table. An empty list stays, because a namespace without
// one would be open to all clients.
func removeName(table map[string]any, list, name string) {
	if names, ok := table[list].([]any); ok {
		table[list] = slices.DeleteFunc(names, func(other any) bool { return other == name })
	}
}

// RemoveClient removes a client from a bundle and from its namespaces. The namespaces stay.
func RemoveClient(b *Bundle, name string, o Options) (Change, error) {
	s, err := b.Spec()
	if err != nil {
		return Change{}, err
	}
	i := slices.Index(s.Clients, Client{name})
	if i < 0 {
		return Change{}, fmt.Errorf("no client %q in the bundle", name)
	}

	s.Clients = slices.Delete(s.Clients, i, i+1)
	for _, table := range s.namespaceTables() {
		removeName(table, "clients", name)
		removeName(table, "observers", name)
	}
	return updateSpec(b, s, o)
}

// RemoveFromNamespaces removes a client from the namespaces with some prefixes. It keeps its token.
func RemoveFromNamespaces(b *Bundle, client string, prefixes []string, o Options) (Change, error) {
	s, err := b.Spec()
	if err != nil {
		return Change{}, err
	}
	tables := s.namespaceTables()
	for _, prefix := range prefixes {
		i := slices.IndexFunc(tables, func(table map[string]any) bool { return table["prefix"] == prefix })
		if i < 0 {
			return Change{}, fmt.Errorf("no namespace with the prefix %q in the bundle", prefix)
		}
		clients, _ := tables[i]["clients"].([]any)
		if !slices.Contains(clients, any(client)) {
			return Change{}, fmt.Errorf("the namespace %q doesn't list the client %q: see its line \"clients\" in %s", prefix, client, SpecFile)
		}
	}

	for _, table := range tables {
		prefix, _ := table["prefix"].(string)
		if slices.Contains(prefixes, prefix) {
			removeName(table, "clients", client)
		}
	}
	return updateSpec(b, s, o)
}

// RemovedTokens returns the names that nodes can have for the tokens of the clients that a later bundle lacks.
func (b *Bundle) RemovedTokens(later *Bundle) (names []string) {
	was, errWas := parseManifest(b.File(manifestFile))
	is, errIs := parseManifest(later.File(manifestFile))
	if errWas != nil || errIs != nil {
		return nil
	}
	for _, c := range was.Cluster.Clients {
		if !slices.Contains(is.Cluster.Clients, c) {
			names = append(names, c.Name, c.Name+newSuffix, c.Name+oldSuffix)
		}
	}
	return names
}

func (s *Spec) adminIndex(name string) int {
	return slices.IndexFunc(s.Admins, func(a Admin) bool { return a.Name == name })
}

// AddAdmin adds a user of the console to a bundle.
func AddAdmin(b *Bundle, a Admin, o Options) (Change, error) {
	s, err := b.Spec()
	if err != nil {
		return Change{}, err
	}
	if s.adminIndex(a.Name) >= 0 {
		return Change{}, fmt.Errorf("the bundle already has the user %q: to change the role, edit its %s and render it", a.Name, SpecFile)
	}

	s.Admins = append(s.Admins, a)
	c, err := updateSpec(b, s, o)
	if err != nil {
		return Change{}, err
	}
	hasCA := c.Bundle.lookup(adminDir(a.Name)+"/ca.pem") != nil
	c.Steps = append(c.Steps, s.withDefaults().userSteps(a, hasCA)...)
	if c.Bundle.lookup(adminDir(a.Name)+"/operator-key.pem") != nil && c.Bundle.canApply(&s) {
		c.Steps = append(c.Steps, s.withDefaults().ownBundleSteps(a.Name)...)
	}
	return c, nil
}

// ownBundleSteps returns the steps after which a new admin changes the cluster without sharing a bundle.
func (s Spec) ownBundleSteps(name string) []string {
	node := shellQuoted(joinPort(s.publicHost(&s.Nodes[0]), s.Nodes[0].RaftPort))
	return []string{
		fmt.Sprintf("To change the cluster, %s creates a bundle there:", name) + nextLine +
			fmt.Sprintf("ticketing generate pull %s --node %s --cert operator.pem --key operator-key.pem --ca cluster-ca.pem", s.Name, node),
		fmt.Sprintf("Delete admin-token and operator-key.pem in DIR/%s, so that nobody else can act as %s.", adminDir(name), name),
	}
}

// userSteps returns the steps that give a new user the console and the commands.
func (s Spec) userSteps(a Admin, hasCA bool) []string {
	_, _, address := s.addresses(0)
	console := s.scheme() + "://" + address
	flags := "--admin " + shellQuoted(console) + " --credential-file admin-token"
	if hasCA {
		flags += " --ca ca.pem"
	}

	purpose, command := "list the jobs", "jobs"
	managesJobs := a.Manages != nil && len(*a.Manages) > 0
	if managesJobs {
		purpose, command = "stop a job", "locks stop KEY"
	}
	return []string{
		fmt.Sprintf("Give %s the directory DIR/%s. The token in admin-token signs in to the console at %s/", a.Name, adminDir(a.Name), console),
		fmt.Sprintf("In that directory, %s can %s: ticketing %s %s", a.Name, purpose, command, flags),
	}
}

// userNamed returns the console user or the metricsUser that RotateToken means by a name, or "".
func (b *Bundle) userNamed(name string) string {
	s, _ := b.Spec() // rendering reports the error
	tokens, _ := b.tokens()
	user := strings.TrimPrefix(name, adminDir(""))
	isUser := s.adminIndex(user) >= 0 || s.isMetricsUser(user)
	if !isUser || tokens[name] != "" {
		return ""
	}
	return user
}

func (s *Spec) isMetricsUser(name string) bool { return name == metricsUser && s.metrics() }

// rotateUser replaces the credentials of a console user or of Prometheus. No job depends on them, so the old ones end at once.
func rotateUser(b *Bundle, name string, o Options) (Change, error) {
	out, err := rerender(b, o, change{user: name})
	if err != nil {
		return Change{}, err
	}
	s, err := out.Spec()
	switch {
	case !s.isMetricsUser(name):
		return withInstallStep(out, err, false, fmt.Sprintf("Give %s the directory DIR/%s again. The old token no longer works.", name, adminDir(name)))
	case s.has(TargetKubernetes): // kubectl also replaces the Secret of Prometheus
		return withInstallStep(out, err, false)
	}
	return withInstallStep(out, err, false, "Copy DIR/"+metricsToken+" to Prometheus. Its scrapes fail until then.")
}

// RemoveAdmin removes a user of the console from a bundle. For "prometheus", it sets metrics = false.
func RemoveAdmin(b *Bundle, name string, o Options) (Change, error) {
	s, err := b.Spec()
	if err != nil {
		return Change{}, err
	}
	if s.isMetricsUser(name) {
		s.Metrics = new(false)
		return updateSpec(b, s, o, "To let Prometheus scrape again, with a new token, delete metrics = false in DIR/"+SpecFile+", and render it.")
	}
	i := s.adminIndex(name)
	if i < 0 {
		return Change{}, fmt.Errorf("no user %q in the bundle", name)
	}

	wasAdmin := s.isAdmin(name)
	s.Admins = slices.Delete(s.Admins, i, i+1)
	c, err := updateSpec(b, s, o)
	if err != nil {
		return Change{}, err
	}
	if b.hasOperator() && !c.Bundle.hasOperator() {
		return Change{}, fmt.Errorf("%s has the only operator certificate in the bundle, and nobody could apply the change: "+
			"add --ca-keys, so that the other users with the role admin get one", name)
	}
	if wasAdmin {
		c.Bundle.Warnings = append(c.Bundle.Warnings, Note{adminDir(name), formerAdminWarning})
	}
	return c, nil
}

// formerAdminWarning names the access that RemoveAdmin can't end.
const formerAdminWarning = `was removed, but this admin may have kept other credentials:
- Any bundle, even a pulled one, has the client tokens and the receivers' secrets. Replace those.
- A copy of somebody else's bundle also has keys and admin tokens, which still give full access. Replace the CAs and those tokens too.
The manual has the steps under "Revoke access when somebody leaves".`

// hasOperator reports whether a user's directory has an operator certificate.
func (b *Bundle) hasOperator() bool {
	return slices.ContainsFunc(b.below("admins"), func(name string) bool { return b.lookup(adminDir(name)+"/operator.pem") != nil })
}
