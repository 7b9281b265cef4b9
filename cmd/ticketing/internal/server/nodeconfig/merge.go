package nodeconfig

import (
	"bytes"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/internal/input"
)

// entry is a part of a file that is merged as a whole: a token, an admin credential, or a setting.
type entry struct {
	id    string // the same in all versions of the file; it can be a secret
	label string // for people; never a secret
	text  string // differs if the entry differs; never empty

	setting *setting // only in SettingsFile
}

func textsOf(list []entry) map[string]string {
	texts := make(map[string]string, len(list))
	for _, e := range list {
		texts[e.id] += e.text
	}
	return texts
}

// merge returns onto with the changes that lead from before to after. These changes win over others to the
// same entry, as in install.sh. Entries keep their places, and new ones come last.
func merge(onto, before, after []entry) []entry {
	was, is := textsOf(before), textsOf(after)
	pending := map[string][]entry{} // an invalid file can have an ID twice, which config.Load must see
	for _, e := range after {
		if was[e.id] != is[e.id] {
			pending[e.id] = append(pending[e.id], e)
		}
	}

	var merged []entry
	takePending := func(id string) {
		merged = append(merged, pending[id]...)
		delete(pending, id)
	}
	for _, e := range onto {
		if was[e.id] == is[e.id] {
			merged = append(merged, e)
		}
		takePending(e.id)
	}
	for _, e := range after {
		takePending(e.id)
	}
	return merged
}

// differences describes how the entries in effect differ from those of the bundle.
func differences(bundle, inEffect []entry) []string {
	theirs, ours := textsOf(bundle), textsOf(inEffect)
	var list []string
	for _, e := range inEffect {
		switch theirs[e.id] {
		case ours[e.id]:
		case "":
			list = append(list, e.label+" (added)")
		default:
			list = append(list, e.label+" (changed)")
		}
	}
	for _, e := range bundle {
		if ours[e.id] == "" {
			list = append(list, e.label+" (removed)")
		}
	}
	return slices.Compact(list)
}

// parseList returns the entries of tokensFile or credentialsFile.
func parseList(name string, data []byte) ([]entry, error) {
	if name == tokensFile {
		return parseTokens(data)
	}
	return parseCredentials(data)
}

// parseTokens returns the lines of a file of tokens. config.Load checks them later.
func parseTokens(data []byte) ([]entry, error) {
	text, err := input.Decode(data)
	if err != nil {
		return nil, err
	}
	var list []entry
	for line := range bytes.Lines(text) {
		fields := strings.Fields(input.Trim(string(line)))
		if len(fields) == 0 || fields[0][0] == '#' {
			continue
		}
		name := fields[0]
		if len(fields) == 1 {
			name = "without a name"
		}
		list = append(list, entry{id: fields[0], label: api.ClientCredential + " " + name, text: strings.Join(fields, " ") + "\n"})
	}
	return list, nil
}

func parseCredentials(data []byte) ([]entry, error) {
	credentials, err := access.Parse(data)
	if err != nil {
		return nil, err
	}
	var list []entry
	for _, c := range credentials {
		text, err := access.Format([]access.Credential{c})
		if err != nil {
			return nil, err
		}
		list = append(list, entry{id: c.Name, label: api.AdminCredential + " " + c.Name, text: string(text)})
	}
	return list, nil
}

// mergeList is merge for three versions of tokensFile or credentialsFile.
func mergeList(name string, onto, before, after []byte) ([]byte, error) {
	var versions [3][]entry
	for i, data := range [][]byte{onto, before, after} {
		list, err := parseList(name, data)
		if err != nil {
			return nil, err
		}
		versions[i] = list
	}

	var text bytes.Buffer
	for _, e := range merge(versions[0], versions[1], versions[2]) {
		text.WriteString(e.text)
	}
	return text.Bytes(), nil
}
