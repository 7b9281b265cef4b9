package deploy

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// Summarize returns how two bundles differ in access and settings, as lines such as "REVOKE   client token web".
// The lines contain no secrets. before may be nil.
func Summarize(before, after *Bundle) (lines []string) {
	was, is := before.topics(), after.topics()
	all := maps.Clone(was)
	maps.Copy(all, is)
	for name, topic := range all {
		_, existed := was[name]
		_, exists := is[name]
		verb := "change"
		switch {
		case was[name] == is[name]:
			continue
		case !existed:
			verb = "add"
		case !exists && topic.isCredential:
			verb = "REVOKE"
		case !exists:
			verb = "remove"
		case was[name].content != topic.content:
			verb = "replace"
		}
		lines = append(lines, fmt.Sprintf("%-8s %s%s", verb, name, topic.detail))
	}
	slices.Sort(lines)
	return lines
}

// topic is a part of a bundle that Summarize reports on.
type topic struct {
	detail       string // follows the topic's name
	content      string // is compared, but never shown
	isCredential bool
}

// topics returns a bundle's topics by name. It reads the credentials from the nodes' files, which can have more than cluster.toml.
// A damaged file adds no topics.
func (b *Bundle) topics() map[string]topic {
	topics := map[string]topic{}
	m, err := parseManifest(b.File(manifestFile))
	if err != nil {
		return topics
	}

	tokens, _ := b.tokens()
	for _, name := range slices.Sorted(maps.Keys(tokens)) {
		label := "client token " + name
		if name == tokens[name] {
			label = "client tokens without a name"
		}
		topics[label] = topic{content: topics[label].content + tokens[name], isCredential: true}
	}
	users, _ := b.credentials()
	for name, user := range users {
		topics["admin token "+name] = topic{" (" + user.rights() + ")", user.Hash, true}
	}
	for _, w := range m.Revision.Withdrawn {
		topics["withdrawal of the operator certificate "+w.Name] = topic{content: w.Through.String()}
	}

	m.Cluster.Clients, m.Cluster.Admins = nil, nil
	for name, value := range m.Cluster.statements() {
		topics[name] = settingTopic(value)
	}
	for _, item := range m.Files {
		isAdded := path.Dir(item.Path) == "." && item.Path != SpecFile
		isEditedSettings := path.Base(item.Path) == "ticketing.toml" && item.Edited != ""
		switch {
		case !isDescribed(item.Path):
		case isAdded, strings.HasPrefix(item.Path, "ca/"):
			topics["file "+item.Path] = topic{content: item.SHA256}
		case isEditedSettings:
			topics["edits in "+item.Path] = topic{content: item.Edited}
		}
	}
	return topics
}

// settingTopic returns the topic for a value in cluster.toml. It shows certificates by their subjects.
func settingTopic(value any) topic {
	text, _ := value.(string)
	list, err := parseCertificates([]byte(text))
	if err != nil {
		shown, _ := json.Marshal(value) // the manifest has held it
		return topic{detail: " = " + string(shown)}
	}
	var subjects []string
	for _, cert := range list {
		subjects = append(subjects, cert.Subject.String())
	}
	return topic{detail: fmt.Sprintf(" = %q", subjects), content: text}
}

// rights describes what a user may do.
func (c credential) rights() string {
	text := "role " + c.Role
	if len(c.Manages) > 0 {
		text += fmt.Sprintf(", manages %q", c.Manages)
	}
	if c.Expires != nil {
		text += ", until " + c.Expires.UTC().String()
	}
	return text
}
