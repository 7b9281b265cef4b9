package nodeconfig

import (
	"bytes"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/deploy/bundle/threeway"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// entry is a part of a file that is merged as a whole: a token, an admin credential, or a setting.
type entry struct {
	id    string // the same in all versions of the file; it can be a secret
	label string // for people; never a secret
	text  string // differs if the entry differs; never empty

	setting    *setting          // only in SettingsFile
	credential access.Credential // only in credentialsFile
}

// ID implements threeway.Entry.
func (e entry) ID() string { return e.id }

// Text implements threeway.Entry.
func (e entry) Text() string { return e.text }

func hasID(list []entry, id string) bool {
	return slices.ContainsFunc(list, func(e entry) bool { return e.id == id })
}

// differences describes how the entries in effect differ from those of the bundle.
func differences(bundle, inEffect []entry) []string {
	theirs, ours := threeway.Texts(bundle), threeway.Texts(inEffect)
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
		list = append(list, entry{id: fields[0], label: apitypes.ClientCredential + " " + name, text: strings.Join(fields, " ") + "\n"})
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
		e, err := userEntry(c)
		if err != nil {
			return nil, err
		}
		list = append(list, e)
	}
	return list, nil
}

func userEntry(c access.Credential) (entry, error) {
	text, err := access.Format([]access.Credential{c})
	return entry{id: c.Name, label: apitypes.AdminCredential + " " + c.Name, text: string(text), credential: c}, err
}

// mergeList is threeway.Merge for three versions of tokensFile or credentialsFile. The result has no Removal.
func mergeList(name string, onto, before, after []byte) ([]byte, error) {
	var versions [3][]entry
	for i, data := range [][]byte{onto, before, after} {
		list, err := parseList(name, data)
		if err != nil {
			return nil, err
		}
		versions[i] = list
	}

	merged := threeway.Merge(versions[0], versions[1], versions[2])
	return formatList(slices.DeleteFunc(merged, isRemoval)), nil
}

func formatList(list []entry) []byte {
	var text bytes.Buffer
	for _, e := range list {
		text.WriteString(e.text)
	}
	return text.Bytes()
}
