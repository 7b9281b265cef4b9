package deploy

import (
	"fmt"
	"maps"
	"net"
	"net/url"
	"path"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/ticketing-io/ticketing/core/config"
)

// This file finds what an edited file keeps from the nodes. It compares values, not lines, because an edit may
// arrange the file in any way.

// fact is a value of the Spec that a generated file brings to the nodes.
type fact struct {
	What  string `json:"what"` // for the operator, such as "node d"
	Value string `json:"value"`

	isOptional bool // an edit may leave it out, but must not keep a former value
}

// maxListedGaps is the number of gaps that a warning lists.
const maxListedGaps = 6

// wordsOf returns the words of a YAML file or a unit outside its comments, with a space before and after each.
func wordsOf(text string) string {
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`"'[]{},:=`, r) }
	var b strings.Builder
	for line := range strings.Lines(text) {
		for _, word := range strings.FieldsFunc(line, isSeparator) {
			if word[0] == '#' {
				break
			}
			b.WriteString(" " + word)
		}
	}
	return b.String() + " "
}

// isIn reports whether the result of wordsOf has the value. A relative path also matches the end of an absolute one.
func (n fact) isIn(words string) bool {
	return strings.Contains(words, strings.TrimPrefix(wordsOf(n.Value), " ."))
}

// gaps returns how an edited file differs from the Spec: the facts that it lacks, and the former ones that it still has.
// The manifest remembers the latter, because no later Spec tells them from the operator's own additions.
func (m *maker) gaps(name string, generated []byte, factsOf func(*Spec) []fact) (list []string) {
	edit, wanted := wordsOf(string(m.keep.text(name))), wordsOf(string(generated))
	for _, n := range factsOf(&m.s) {
		if !n.isOptional && !n.isIn(edit) {
			list = append(list, "it lacks "+n.What)
		}
	}

	former := slices.Concat(m.before.Outdated[name], formerNodes(m.before.Removed))
	if len(m.before.Cluster.Nodes) > 0 && !m.before.old {
		before := m.before.Cluster.withDefaults()
		former = append(former, factsOf(&before)...)
	}
	var outdated []fact
	for _, n := range former {
		n.isOptional = false // as in the manifest, so that the same fact is equal
		isOutdated := n.isIn(edit) && !n.isIn(wanted)
		if isOutdated && !slices.Contains(outdated, n) {
			outdated = append(outdated, n)
			list = append(list, "it still has "+n.What)
		}
	}
	if outdated != nil {
		m.outdated[name] = outdated
	}
	return slices.Compact(list)
}

// checkEdit reports on a file whose edit was kept.
func (m *maker) checkEdit(name string, generated []byte) {
	switch name {
	case composeFile:
		gaps := append(m.imageGaps(), m.gaps(name, generated, (*Spec).composeFacts)...)
		m.reportEdit(name, gaps, "DIR/"+composeOverride+` (which "docker compose -f" ignores)`)
	case prometheusFile:
		m.reportEdit(name, m.gaps(name, generated, (*Spec).prometheusFacts), "Prometheus' own configuration")
	}
}

// checkUnit reports on the unit of a node, if its edit was kept. A change of the generated unit replaces an edited one,
// but the operator may have copied that back.
func (m *maker) checkUnit(id, name string, generated []byte) {
	if m.edited[name] != "" {
		factsOf := func(s *Spec) []fact { return s.unitFacts(id) }
		m.reportEdit(name, m.gaps(name, generated, factsOf), "a drop-in on the machine (systemctl edit ticketing)")
	}
}

// reportEdit adds a note for an edit without gaps, and otherwise a warning. ownPlace is where the operator's changes
// would do no harm.
func (m *maker) reportEdit(name string, gaps []string, ownPlace string) {
	if len(gaps) == 0 {
		m.out.Notes = append(m.out.Notes, Note{name, "was edited, and your changes stay"})
		return
	}

	var lines []string
	for _, gap := range gaps[:min(len(gaps), maxListedGaps)] {
		lines = append(lines, "- "+gap)
	}
	if len(gaps) > maxListedGaps {
		lines = append(lines, fmt.Sprintf("- and %d more", len(gaps)-maxListedGaps))
	}
	lines = append(lines, "Correct the file. Or move your own changes to "+ownPlace+",")
	lines = append(lines, "delete the file, and run: ticketing generate render DIR")
	m.warn(name, "was edited, so a part of "+SpecFile+" doesn't take effect:", lines...)
}

// settingGaps returns the settings of node i that an edited file doesn't follow. It shows no value, which may be secret.
//
// An edit may change what cluster.toml has no word for: the path of a file, or the address of one listener.
func (s *Spec) settingGaps(i int, wanted, edit map[string]any) (list []string) {
	chosen := s.chosen(&s.Nodes[i])
	has := map[string]any{}
	for name, value := range edit {
		has[config.CurrentKey(name)] = value
	}

	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		want, got := wanted[name], has[config.CurrentKey(name)]
		isStated := chosen[name] != nil || name == "cluster.data_dir"
		isListener := path.Ext("."+name) == ".listen"
		switch {
		case got == nil:
			list = append(list, "it lacks the setting "+name)
		case isStated && !sameValue(want, got):
			list = append(list, "it has another value for "+name)
		case isListener && portOf(want) != portOf(got):
			list = append(list, "it has another port in "+name)
		}
	}
	return list
}

// portOf returns the port of a setting with an address, or "" if it has none.
func portOf(address any) string {
	_, port, _ := net.SplitHostPort(fmt.Sprint(address))
	return port
}

// otherImages returns a gap for each node whose service has an image of its own in a file of Compose.
func (m *maker) otherImages(name string) (list []string) {
	var file struct {
		Services map[string]struct{ Image string }
	}
	_ = yaml.Unmarshal(m.keep.text(name), &file) // Compose itself reports an invalid file

	for _, n := range m.s.Nodes {
		image := file.Services[n.ID].Image
		if image != "" && image != m.s.Image {
			list = append(list, fmt.Sprintf("it gives node %s another image than %s", n.ID, m.s.Image))
		}
	}
	return list
}

// imageGaps returns how an edited compose.yaml keeps the image from the nodes, whose services may have other names.
// A former image is not a gap, because a client's service may still use it.
func (m *maker) imageGaps() []string {
	image := fact{Value: m.s.Image}
	if !image.isIn(wordsOf(string(m.keep.text(composeFile)))) {
		return []string{"it lacks the image " + m.s.Image}
	}
	return m.otherImages(composeFile)
}

// checkOverride warns if the operator's own file for Compose keeps the image from a node.
func (m *maker) checkOverride() {
	gaps := m.otherImages(composeOverride)
	if gaps != nil {
		problem := "overrides " + SpecFile + ", so an upgrade doesn't reach all nodes:"
		m.warn(composeOverride, problem, "- "+strings.Join(gaps, "\n- "), "Remove \"image\" from this file, and set it in "+SpecFile+".")
	}
}

// nodeFact is the mount of a node's directory.
func nodeFact(id string) fact { return fact{What: "node " + id, Value: "./" + nodeDir(id)} }

// formerNodes returns the facts of removed nodes. Manifests before format 4 don't list them as outdated.
func formerNodes(ids []string) (list []fact) {
	for _, id := range ids {
		list = append(list, nodeFact(id))
	}
	return list
}

// composeFacts returns what compose.yaml must have.
func (s *Spec) composeFacts() (list []fact) {
	collector, err := url.Parse(s.OTLPEndpoint)
	if err == nil && collector.Host != "" { // the rest of the URL may have a key
		list = append(list, fact{What: "the URL of the collector " + collector.Host, Value: s.OTLPEndpoint})
	}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		list = append(list, nodeFact(n.ID))
		if n.DataDir != defaultDataDir {
			list = append(list, fact{What: "the data directory " + n.DataDir, Value: n.DataDir})
		}
		for _, alias := range n.aliases() {
			if alias != n.ID { // Compose resolves the name of a service by itself
				list = append(list, fact{What: "the name " + alias, Value: alias})
			}
		}
		for _, entry := range s.publishedPorts(n) {
			// Without loopback, cluster.toml doesn't ask for published ports, and a warning must not urge anybody to open them.
			list = append(list, fact{What: "the ports of node " + n.ID + s.publishedWhere(), Value: entry, isOptional: !s.onLoopback()})
		}
	}
	return list
}

// publishedWhere completes a phrase about the published ports.
func (s *Spec) publishedWhere() string {
	if s.onLoopback() {
		return " on " + publishedOn
	}
	return " on all addresses"
}

// prometheusFacts returns what prometheus.yml must have.
func (s *Spec) prometheusFacts() (list []fact) {
	if s.scheme() == "https" {
		list = append(list, fact{What: "the scheme https", Value: "scheme: https"})
	}
	usesSystemCAs := s.ownCertificates() && s.ClientTLS.CA == ""
	if s.scheme() == "https" && !usesSystemCAs {
		list = append(list, fact{What: "the CA in tls_config", Value: "ca_file"})
	}
	for i, n := range s.Nodes {
		_, _, console := s.addresses(i)
		target := fact{What: fmt.Sprintf("the target %s of node %s", console, n.ID), Value: console}
		if s.onLoopback() { // a Prometheus in a container knows the node by another host
			target.Value = portOf(console)
		}
		list = append(list, target)
	}
	return list
}

// unitFacts returns what the unit of a node must have.
func (s *Spec) unitFacts(id string) (list []fact) {
	i := s.index(id)
	if i < 0 {
		return nil
	}
	n := &s.Nodes[i]
	list = append(list, fact{What: "the data directory " + n.DataDir, Value: "RequiresMountsFor=" + n.DataDir})
	if s.hasLowPort(n) {
		list = append(list, fact{What: "the capability for a port below 1024", Value: "AmbientCapabilities=CAP_NET_BIND_SERVICE"})
	}
	return list
}
