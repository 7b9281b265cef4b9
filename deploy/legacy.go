package deploy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/internal/overlay"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// This file reads a cluster.toml with former keys, and bundles in former layouts. The next change of such a bundle
// writes it in today's form, atomically like every change.

// anySpec is a cluster.toml of any release: a Spec, and the keys that have other names today.
type anySpec struct {
	Spec
	NoMetrics   bool      `toml:"no_metrics" json:"no_metrics"`
	Acknowledge []string  `toml:"acknowledge" json:"acknowledge"`
	Limits      oldLimits `toml:"limits" json:"limits"`
	// ClientTLS and Nodes hide the fields of Spec.
	ClientTLS anyClientTLS `toml:"client_tls" json:"client_tls"`
	Nodes     []anyNode    `toml:"node" json:"node"`
}

type oldLimits struct {
	Waiters      int64 `toml:"max_waiters" json:"max_waiters"`
	TotalWaiters int64 `toml:"max_total_waiters" json:"max_total_waiters"`
	Connections  int64 `toml:"max_connections" json:"max_connections"`
}

type anyClientTLS struct {
	ClientTLS
	AllowPlaintext *bool `toml:"allow_plaintext" json:"allow_plaintext"` // nil if it is not set
}

type anyNode struct {
	Node
	Joins bool `toml:"joins" json:"joins"` // not needed: a node finds out whether its cluster runs
}

// current returns the Spec with today's keys, which win over the old ones.
func (a *anySpec) current() Spec {
	s := a.Spec
	uses := func(old, current string) { s.oldNames = append(s.oldNames, config.Rename{Old: old, New: current}) }
	for _, n := range a.Nodes {
		s.Nodes = append(s.Nodes, n.Node)
	}
	s.ClientTLS = a.ClientTLS.ClientTLS
	if s.ClientTLS.Mode == "own" {
		uses(`mode = "own"`, `mode = "provided"`)
		s.ClientTLS.Mode = TLSOwn
	}
	if a.Acknowledge != nil {
		uses("acknowledge", "client_tls.allow_plaintext")
	}
	fill(&a.ClientTLS.AllowPlaintext, new(slices.Contains(a.Acknowledge, "plain-clients")))
	s.ClientTLS.AllowPlaintext = *a.ClientTLS.AllowPlaintext
	if a.NoMetrics {
		uses("no_metrics", "metrics = false")
		fill(&s.Metrics, new(false))
	}
	limit := func(name string, value int64) {
		if value == 0 {
			return
		}
		uses("limits."+name, "settings."+name)
		if s.Settings == nil {
			s.Settings = map[string]any{}
		}
		if _, ok := s.Settings[name]; !ok {
			s.Settings[name] = value
		}
	}
	limit("max_waiters", a.Limits.Waiters)
	limit("max_total_waiters", a.Limits.TotalWaiters)
	limit("max_connections", a.Limits.Connections)
	if s.Target != "" {
		s.Targets = nil
	}
	s.chooseTarget()
	if a.Targets != nil && s.Targets == nil {
		current := fmt.Sprintf("target = %q", s.Target)
		if s.Image != a.Image {
			current += fmt.Sprintf(" and image = %q", s.Image)
		}
		uses("targets", current)
	}
	return s
}

// chooseTarget sets Target from Targets, which stays set only if there are several. The nodes'
// directories and README.md are for Target.
func (s *Spec) chooseTarget() {
	if s.Target != "" {
		return
	}
	var list []string
	for _, t := range s.Targets {
		switch t {
		case TargetAppliance: // there was no disk image yet, so it meant a machine with the package
			if slices.Contains(s.Targets, TargetSystemd) {
				continue
			}
			t = TargetDeb
		case TargetCompose, TargetKubernetes:
			fill(&s.Image, "ticketing:latest") // another default would replace the nodes' program
		}
		list = append(list, t)
	}
	// An unknown target sorts first, so that Check reports it.
	slices.SortFunc(list, func(a, b string) int { return slices.Index(Targets(), a) - slices.Index(Targets(), b) })
	list = slices.Compact(list)
	s.Targets = nil
	if len(list) > 0 {
		s.Target = list[0]
	}
	if len(list) > 1 {
		s.Targets = list
	}
}

// otherTargets returns a Spec for each of Targets besides Target.
func (s Spec) otherTargets() (list []Spec) {
	for _, t := range s.Targets {
		if other := s; t != s.Target {
			other.Target, other.Targets = t, nil
			list = append(list, other)
		}
	}
	return list
}

// oldChoices checks the choices that remain only for converted bundles.
func (c *checker) oldChoices() {
	if t := c.s.KeyType; t != "" && t != keyP256 && t != keyEd25519 {
		c.fault("key_type", "invalid key type %q: use %s or %s", t, keyP256, keyEd25519)
	}
	for _, other := range c.s.otherTargets() {
		if !other.has(TargetCompose, TargetKubernetes) {
			c.fault("targets", "%q and %q can't be combined: choose one", c.s.Target, other.Target)
			continue
		}
		for i := range other.Nodes {
			c.container(other.Target, i)
		}
	}
	if c.s.ClientTLS.Mode == tlsRequest && (c.s.has(TargetAppliance, TargetCompose, TargetKubernetes) || c.s.Targets != nil) {
		c.fault("client_tls.mode", "containers and appliances can't request a certificate: use %s or %s", TLSGenerated, TLSOwn)
	}
}

// otherTargets adds the files of the targets besides Spec.Target. Pods have other addresses than
// machines, so they get their own configuration files.
func (m *maker) otherTargets() error {
	for _, s := range m.s.otherTargets() {
		other := *m
		other.s = s
		err := errors.Join(other.composeFile(), other.podSettings())
		if err != nil {
			return err
		}
	}
	return nil
}

// podSettings adds the configuration files of pods, if Kubernetes is the target.
func (m *maker) podSettings() error {
	if !m.s.has(TargetKubernetes) {
		return nil
	}
	for i, n := range m.s.Nodes {
		name := "pods/" + n.ID + ".toml"
		err := m.putConfig(name, i)
		if err != nil {
			return err
		}
		m.out.put("nodes/"+podSettingsCopy(n.ID), modeOpen, m.out.File(name))
	}
	return nil
}

// podSettingsCopy returns the name of such a file in the directory nodes, from which kustomize makes the Secrets.
func podSettingsCopy(id string) string { return id + ".pod.toml" }

// UnmarshalJSON reads both layouts of format 1. The field "cluster" proves which one it is: a name in
// the old layout, and an object in today's.
func (m *manifest) UnmarshalJSON(data []byte) error {
	var old struct {
		Format  int            `json:"format"`
		Cluster string         `json:"cluster"`
		Files   []manifestItem `json:"files"`
	}
	if safedecode.Records.JSON(data, &old) == nil && old.Cluster != "" {
		*m = manifest{Format: old.Format, Cluster: Spec{Name: old.Cluster}, Files: old.Files, old: true}
		return nil
	}
	type fields manifest // without this method
	return safedecode.Records.JSON(data, (*fields)(m))
}

// completeOldManifest finds the nodes, clients and users of an old manifest, which only lists files.
// Otherwise a client that is removed from cluster.toml would count as manually added, and keep its token.
func (m *maker) completeOldManifest() {
	if !m.before.old {
		return
	}
	s := &m.before.Cluster
	for _, item := range m.before.Files {
		parts := strings.Split(item.Path, "/")
		switch {
		case len(parts) != 3:
		case parts[0] == "clients" && parts[2] == "token":
			s.Clients = append(s.Clients, Client{parts[1]})
		case parts[0] == "admins":
			s.Admins = append(s.Admins, Admin{Name: parts[1]})
		case parts[0] == "nodes" && parts[2] == "admin-credentials":
			s.Nodes = append(s.Nodes, Node{ID: parts[1]})
			// A user whose token was handed out may have no directory.
			var file credentialFile
			if f := m.keep.lookup(item.Path); f != nil && itemOf(f).SHA256 == item.SHA256 && safedecode.Settings.TOML(f.Data, &file) == nil {
				for _, c := range file.Credentials {
					s.Admins = append(s.Admins, Admin{Name: c.Name, Role: c.Role})
				}
			}
		}
	}
}

// oldSuffix marks a client's previous token, in a rotation that began before the bundle's conversion. The client has
// its new token already.
const oldSuffix = ".old"

// continueOldRotations turns such a rotation into one of today if it is to be finished now. It also
// removes the previous token of a removed client.
func (m *maker) continueOldRotations(tokens map[string]string) {
	for _, c := range m.before.Cluster.Clients {
		old := c.Name + oldSuffix
		switch {
		case tokens[old] == "" || slices.Contains(m.s.Clients, Client{old}):
		case !slices.Contains(m.s.Clients, c):
			delete(tokens, old)
		case m.change.finish == c.Name:
			if tokens[c.Name+newSuffix] == "" {
				tokens[c.Name+newSuffix] = tokens[c.Name]
			}
			delete(tokens, old)
		default:
			m.out.Notes = append(m.out.Notes, Note{"client", fmt.Sprintf("the previous token of %s is still valid, as %s: when no connection uses it, run ticketing generate rotate-token with --finish", c.Name, old)})
		}
	}
}

// appliesSetup reports whether kustomization.yaml includes the Namespace, as in format 1. Only the
// operator may end that, because a tool that prunes would delete it with all data.
func (m *maker) appliesSetup() bool {
	old := m.keep.text(kustomizationFile)
	isStillListed := old == nil || overlay.Lists(old, "setup.yaml")
	return m.s.inPods() && (m.before.Format == 1 || m.before.AppliesSetup && isStillListed)
}

// noteOldForms adds the notes that apply only to this change, and so are not part of README.md.
func (m *maker) noteOldForms() {
	if m.appliesSetup() {
		m.out.Notes = append(m.out.Notes, Note{kustomizationFile,
			"still lists setup.yaml, so \"kubectl delete -k\" deletes the namespace with all data. " +
				"Before you remove it, follow the steps for setup.yaml in the manual's changelog"})
	}
	if m.s.oldNames != nil {
		m.out.Notes = append(m.out.Notes, Note{SpecFile, config.RenameWarning(m.s.oldNames)})
	}
	if m.before.lacksRevision() && m.s.takesApply() {
		m.out.Notes = append(m.out.Notes, Note{applySetting, "is now on, so that operators can change the nodes with \"ticketing apply\". " +
			"To do without it, set it to false below [settings.cluster]"})
	}
	if m.before.old {
		m.out.Notes = append(m.out.Notes, Note{manifestFile, "converted from an older format, with the same CAs and tokens. " +
			"The new service and container files need today's program or image: upgrade the nodes first"})
	}
}
