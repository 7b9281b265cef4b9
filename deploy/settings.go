package deploy

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/ticketing-io/ticketing/core/config"
)

const (
	membersSetting = "cluster.members"
	applySetting   = "cluster.allow_apply"
)

// member is an entry of cluster.members.
type member struct {
	ID     string `toml:"id"`
	Raft   string `toml:"raft"`
	Client string `toml:"client"`
	Admin  string `toml:"admin"`
}

// generated returns the settings of node i that follow from the rest of the Spec, by their names
// in docs/reference/SETTINGS.md. Operators can't override them.
func (s *Spec) generated(i int) map[string]any {
	n := s.Nodes[i]
	if s.has(TargetKubernetes) {
		n.Listen, n.Hosts = "", []string{s.podHost(i)} // the address of a pod is unknown in advance
	}
	if s.onLoopback() {
		n.Listen = "" // it is an address of the machine, not of the container
	}
	set := map[string]any{
		"listen": n.listenOn(n.ClientPort), "client_tokens_file": "tokens",
		"admin.listen": n.listenOn(n.AdminPort), "admin.credentials_file": "admin-credentials",
		"cluster.node_id": n.ID, "cluster.data_dir": n.DataDir, "cluster.listen": n.listenOn(n.RaftPort),
		"cluster.cert": nodeCert, "cluster.key": nodeKey, "cluster.ca": clusterCAs,
	}
	if s.HTTP {
		set[httpSetting] = n.listenOn(s.httpPort(&n))
	}
	if s.ClientTLS.Mode != TLSOff {
		set["tls.cert"], set["tls.key"] = serverCert, serverKey
	}
	if s.ownCertificates() {
		set["admin.cert"], set["admin.key"] = serverCert, serverKey
	} else if s.scheme() == "https" {
		set["admin.cert"], set["admin.key"] = adminCert, adminKey
	}
	if s.ClientTLS.ClientCertificates {
		set["tls.client_ca"] = clientCAs
	}
	var members []member
	for j, other := range s.Nodes {
		raft, client, admin := s.addresses(j)
		members = append(members, member{other.ID, raft, client, admin})
	}
	set[membersSetting] = members
	return set
}

// chosen returns the operator's settings for a node, by their full names.
func (s *Spec) chosen(n *Node) map[string]any {
	set := map[string]any{}
	flatten(set, "", s.Settings)
	flatten(set, "", n.Settings)
	return set
}

// flatten adds the settings in a table to set, by their full names.
func flatten(set map[string]any, section string, table map[string]any) {
	for name, value := range table {
		if inner, ok := value.(map[string]any); ok {
			flatten(set, section+name+".", inner)
			continue
		}
		set[section+name] = withIntegers(value)
	}
}

// withIntegers returns a value with its whole numbers as integers, which JSON lacks.
func withIntegers(value any) any {
	switch v := value.(type) {
	case float64:
		if float64(int64(v)) == v {
			return int64(v)
		}
	case []any:
		list := slices.Clone(v)
		for i := range list {
			list[i] = withIntegers(list[i])
		}
		return list
	case map[string]any:
		table := maps.Clone(v)
		for name := range table {
			table[name] = withIntegers(table[name])
		}
		return table
	}
	return value
}

// document formats settings as ticketing.toml.
func document(set map[string]any) ([]byte, error) {
	tree := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(set)) { // "trace" before "trace.hash_keys"
		insert(tree, name, set[name])
	}
	return toml.Marshal(tree)
}

// insert adds a setting to a table, below its sections. It does nothing if one of those has a value itself.
func insert(table map[string]any, name string, value any) {
	section, rest, isNested := strings.Cut(name, ".")
	if !isNested {
		table[name] = value
		return
	}
	if table[section] == nil {
		table[section] = map[string]any{}
	}
	if inner, ok := table[section].(map[string]any); ok {
		insert(inner, rest, value)
	}
}

// settings returns all settings of node i.
func (s *Spec) settings(i int) map[string]any {
	set := s.chosen(&s.Nodes[i])
	maps.Copy(set, s.generated(i))
	if set[applySetting] == nil && !s.has(TargetKubernetes) {
		set[applySetting] = true
	}
	if set[applySetting] == false {
		delete(set, applySetting) // it is the server's default
	}
	return set
}

// takesApply reports whether all nodes accept "ticketing apply".
func (s *Spec) takesApply() bool {
	for i := range s.Nodes {
		if s.settings(i)[applySetting] != true {
			return false
		}
	}
	return !s.has(TargetKubernetes)
}

// nodeConfig returns the ticketing.toml of a node.
func (m *maker) nodeConfig(id string, set map[string]any) ([]byte, error) {
	text, err := document(set)
	if err != nil {
		return nil, fmt.Errorf("write the configuration of %s: %w", id, err)
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "# Node %s of the cluster %s. Generated from %s: change [settings] or [node.settings] in that file,\n", id, m.s.Name, SpecFile)
	b.WriteString("# and run \"ticketing generate render\" again. cluster.members is read only on first start.\n")
	b.Write(text)
	return b.Bytes(), nil
}

// settings validates the operator's settings with the server's own rules.
func (c *checker) settings() {
	secret := map[string]bool{}
	for _, k := range config.Keys() {
		secret[k.Name] = k.Secret
	}
	reported := map[Fault]bool{}
	for i := range c.s.Nodes {
		n := &c.s.Nodes[i]
		set, own, generated := c.s.chosen(n), map[string]any{}, c.s.generated(i)
		flatten(own, "", n.Settings)
		fault := func(name, format string, args ...any) {
			field := "settings." + name
			isIt := func(key string) bool { return key == name || config.CurrentKey(key) == name }
			if slices.ContainsFunc(slices.Collect(maps.Keys(own)), isIt) {
				field = fmt.Sprintf("node[%d].%s", i, field)
			}
			if f := (Fault{field, fmt.Sprintf(format, args...)}); !reported[f] {
				reported[f] = true
				c.faults = append(c.faults, f)
			}
		}
		delete(set, namespaceSetting)                                                               // see checker.namespaces
		delete(set, receiverSetting)                                                                // see checker.receivers
		maps.DeleteFunc(set, func(name string, _ any) bool { return inSection(oidcSection, name) }) // see checker.oidc
		names := slices.Sorted(maps.Keys(set))
		for _, name := range names {
			if _, ok := generated[name]; ok {
				fault(name, "follows from the rest of %s: change it there", SpecFile)
				delete(set, name)
			} else if name == httpSetting {
				fault(name, "set http = true at the top of %s instead, which also opens the port", SpecFile)
				delete(set, name)
			} else if name == webhookSetting && c.s.has(TargetAppliance) {
				fault(name, "an appliance has only the files of its bundle: remove the setting, and write the URL into the bundle's file %s", webhookFile)
				delete(set, name)
			} else if secret[name] {
				fault(name, "%s has no secrets: name the clients there, and their tokens are generated", SpecFile)
				delete(set, name)
			}
		}
		text, err := document(set)
		if err == nil {
			_, _, err = config.Load(config.Sources{Data: text, Elsewhere: true})
		}
		faults, ok := errors.AsType[config.Faults](err)
		if err != nil && !ok {
			fault("", "%v", err)
		}
		for _, f := range faults {
			// Ignore faults about generated settings, which are missing here.
			if slices.ContainsFunc(names, func(name string) bool {
				return config.CurrentKey(name) == f.Key || strings.HasPrefix(name, f.Key+".")
			}) {
				fault(f.Key, "%s", headersInSpec.Replace(f.Text))
			}
		}
	}
}
