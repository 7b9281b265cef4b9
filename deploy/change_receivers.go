package deploy

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// receiverFileKeys are the keys of a receiver's table that name files.
var receiverFileKeys = []string{"url_file", "routing_key_file", "ca_file"}

// Receiver is a receiver of notifications, with its secrets in place of the names of their files.
type Receiver struct {
	Name, Format    string
	URL, RoutingKey string
	Namespaces, To  []string
	From            string
}

// AddReceiver adds a receiver to a bundle.
func AddReceiver(b *Bundle, r Receiver, o Options) (Change, error) {
	return replaceReceiver(b, r.Name, o, func(keep *Bundle, old map[string]any) (map[string]any, error) {
		if old != nil {
			return nil, fmt.Errorf("the receiver %q already exists", r.Name)
		}
		return r.tableWithSecrets(keep)
	})
}

// ChangeReceiver replaces the receiver with the same name. Without new secrets, it keeps the old ones, but only for the same destination.
func ChangeReceiver(b *Bundle, r Receiver, o Options) (Change, error) {
	return replaceReceiver(b, r.Name, o, func(keep *Bundle, old map[string]any) (map[string]any, error) {
		if old == nil {
			return nil, unknownReceiver(r.Name)
		}
		if r.URL == "" && r.RoutingKey == "" {
			return r.tableWithFilesOf(old)
		}
		staysPagerDuty := r.Format == config.FormatPagerDuty && old["format"] == r.Format
		if staysPagerDuty && r.URL == "" && old["url_file"] != nil {
			return nil, errors.New("this receiver has its own endpoint: enter its URL again, or remove and add the receiver to use the default")
		}
		table, err := r.tableWithSecrets(keep)
		if err == nil && r.Format == config.FormatEmail {
			copyKeys(table, old, "ca_file")
		}
		return table, err
	})
}

// RemoveReceiver removes a receiver and its secrets from a bundle.
func RemoveReceiver(b *Bundle, name string, o Options) (Change, error) {
	return replaceReceiver(b, name, o, func(_ *Bundle, old map[string]any) (map[string]any, error) {
		if old == nil {
			return nil, unknownReceiver(name)
		}
		return nil, nil
	})
}

func unknownReceiver(name string) error { return fmt.Errorf("no receiver %.80q in the bundle", name) }

// receiverChange returns a receiver's new table, and may add files to keep. A nil table means that the receiver doesn't exist.
type receiverChange func(keep *Bundle, old map[string]any) (map[string]any, error)

func replaceReceiver(b *Bundle, name string, o Options, change receiverChange) (Change, error) {
	s, err := b.Spec()
	if err != nil {
		return Change{}, err
	}
	keep, set := &Bundle{Files: slices.Clone(b.Files)}, s.chosen(&Node{})
	if err := b.checkSameReceivers(s.Nodes, set[receiverSetting]); err != nil {
		return Change{}, err
	}
	tables := tablesOf(set[receiverSetting])
	if name == config.DefaultReceiver && keep.lookup(webhookFile) != nil { // it becomes a receiver like the others
		file := keep.addReceiverSecret(name, keep.File(webhookFile))
		keep.Files = slices.DeleteFunc(keep.Files, func(f File) bool { return f.Path == webhookFile })
		tables = append(tables, map[string]any{"name": name, "url_file": file})
	}

	i := slices.IndexFunc(tables, func(table map[string]any) bool { return table["name"] == name })
	if i < 0 {
		i, tables = len(tables), append(tables, nil)
	}
	tables[i], err = change(keep, tables[i])
	if err != nil {
		return Change{}, err
	}
	tables = slices.DeleteFunc(tables, func(table map[string]any) bool { return table == nil })
	setList(set, receiverSetting, tables)

	s.Settings = map[string]any{}
	for key, value := range set {
		insert(s.Settings, key, value)
	}
	return updateSpec(keep, s, o)
}

// checkSameReceivers returns an error if a node has its own list of receivers, because a render can't merge two lists.
func (b *Bundle) checkSameReceivers(nodes []Node, shared any) error {
	for _, n := range nodes {
		file := path.Join(nodeDir(n.ID), "ticketing.toml")
		var table map[string]any
		if err := safedecode.Settings.TOML(b.text(file), &table); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		set := map[string]any{}
		flatten(set, "", table)
		if !sameValue(set[receiverSetting], shared) {
			return fmt.Errorf("the receivers in %s differ from the cluster's: move them to [settings] in %s, and apply it", file, SpecFile)
		}
	}
	return nil
}

// table returns the receiver's table without any files.
func (r *Receiver) table() map[string]any {
	table := map[string]any{"name": r.Name, "format": r.Format}
	setList(table, "namespaces", r.Namespaces)
	setList(table, "to", splitRecipients(r.To))
	if from := input.Trim(r.From); from != "" {
		table["from"] = from
	}
	return table
}

// splitRecipients returns one entry for each address, because mail programs copy them as one text with semicolons or commas.
func splitRecipients(entries []string) (addresses []string) {
	isSeparator := func(r rune) bool { return r == ';' || r == ',' }
	for _, part := range strings.FieldsFunc(strings.Join(entries, ","), isSeparator) {
		if address := input.Trim(part); address != "" {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// tableWithSecrets adds the secrets to a bundle, and returns a table that names their files.
func (r *Receiver) tableWithSecrets(b *Bundle) (map[string]any, error) {
	if err := r.checkSecrets(); err != nil {
		return nil, err
	}
	table := r.table()
	if r.URL != "" {
		table["url_file"] = b.addReceiverSecret(r.Name, []byte(r.URL+"\n"))
	}
	if r.RoutingKey != "" {
		table["routing_key_file"] = b.addReceiverSecret(r.Name, []byte(r.RoutingKey+"\n"))
	}
	return table, nil
}

// checkSecrets reports what a render would, but without naming files that the admin has never seen.
func (r *Receiver) checkSecrets() error {
	isPager, isEmail := r.Format == config.FormatPagerDuty, r.Format == config.FormatEmail
	usesDefaultURL := isPager && r.URL == ""
	switch {
	case !webhookSecretName().MatchString("webhook-" + r.Name):
		return errors.New("invalid name: use lower-case letters, digits, hyphens and underscores")
	case isPager && !config.ValidRoutingKey(r.RoutingKey):
		return errors.New("missing or invalid key: enter the integration key of the PagerDuty service")
	case isEmail && !config.ValidMailURL(r.URL):
		return errors.New("missing or invalid URL: enter one like smtp://localhost:25 for a relay, or smtps://USER:PASSWORD@HOST " +
			"for port 465, and percent-encode special characters in the password")
	case !isEmail && !usesDefaultURL && !config.ValidWebhookURL(r.URL):
		return errors.New("missing or invalid URL: enter one that starts with https:// or http://")
	}
	return nil
}

func (r *Receiver) tableWithFilesOf(old map[string]any) (map[string]any, error) {
	table, destination := r.table(), map[string]any{"format": config.FormatSlack}
	copyKeys(destination, old, "format", "to", "from")
	for _, key := range []string{"format", "to", "from"} {
		if !sameValue(table[key], destination[key]) {
			return nil, errors.New("the destination has changed: enter the receiver's URL or key again")
		}
	}
	copyKeys(table, old, receiverFileKeys...)
	return table, nil
}

// addReceiverSecret stores a secret under an unused name, because other receivers may share the old file.
func (b *Bundle) addReceiverSecret(receiver string, secret []byte) (name string) {
	for n := 1; name == "" || b.lookup(name) != nil; n++ {
		name = fmt.Sprintf("webhook-%s-%d", receiver, n)
	}
	b.put(name, modeSecret, secret)
	return name
}

func copyKeys(to, from map[string]any, keys ...string) {
	for _, key := range keys {
		if from[key] != nil {
			to[key] = from[key]
		}
	}
}

// setList stores a list in the form that TOML is decoded into. An empty list removes the key.
func setList[T any](table map[string]any, key string, items []T) {
	var list []any
	for _, item := range items {
		list = append(list, item)
	}
	table[key] = list
	if list == nil {
		delete(table, key)
	}
}
