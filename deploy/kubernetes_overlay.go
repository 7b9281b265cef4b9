package deploy

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/internal/overlay"
)

// The manifests of a bundle without an overlay.
const (
	oldManifests = "kubernetes.yaml"
	oldRules     = "monitoring/prometheus-rule.yaml"
)

// conversion is what this render has done with the edits of a bundle without an overlay.
type conversion struct {
	isDone     bool
	ownObjects string // a new file, or "". It is the user's, so the manifest doesn't list it, and no later render removes it.
}

// overlayView is the data for the template of the overlay.
type overlayView struct {
	overlay.Overlay
	Name string
}

func (v overlayView) LeftMark() string      { return overlay.LeftMark }
func (v overlayView) ListsMonitoring() bool { return slices.Contains(v.Resources, overlay.Monitoring) }
func (v overlayView) HasLabels() bool       { return strings.Contains("\n"+v.Others, "\nlabels:") }

// putOverlay adds kustomization.yaml. Once the user has edited it, it stays as it is.
func (m *maker) putOverlay(v podsView) error {
	fresh := overlay.Overlay{Namespace: m.s.Namespace, Resources: []string{overlay.Base}, Components: []string{overlay.Secrets}}
	if m.appliesSetup() {
		fresh.Resources = slices.Insert(fresh.Resources, 0, "setup.yaml")
	}
	generated, err := expand(kustomizationFile, overlayView{fresh, m.s.Name})
	if err != nil {
		return err
	}

	text := generated
	switch {
	case m.hasOldManifests():
		text, err = m.convertedOverlay(v, fresh)
	case m.editOf(kustomizationFile) != nil:
		text = m.keep.File(kustomizationFile)
	}
	if err != nil {
		return err
	}

	m.out.put(kustomizationFile, modeOpen, text)
	if sum(text) != sum(generated) {
		m.edited[kustomizationFile] = sum(generated)
	}
	m.checkOverlay()
	return nil
}

// hasOldManifests reports whether the earlier bundle has no base yet.
func (m *maker) hasOldManifests() bool {
	hadFile := m.before.hash(oldManifests) != "" || m.keep.lookup(oldManifests) != nil
	return hadFile && !overlay.Lists(m.keep.text(kustomizationFile), overlay.Base)
}

// convertedOverlay returns the overlay for a bundle that has none. It keeps the monitoring, which was always on, and the user's edits.
// Those of format 1 are only saved: its files can take two nodes down, and don't work with restart.sh.
func (m *maker) convertedOverlay(v podsView, fresh overlay.Overlay) ([]byte, error) {
	isEdited := m.editOf(oldManifests) != nil || m.editOf(kustomizationFile) != nil
	if !isEdited || m.before.Format == 1 {
		fresh.Resources = append(fresh.Resources, overlay.Monitoring)
		return expand(kustomizationFile, overlayView{fresh, m.s.Name})
	}

	earlier, err := m.earlierManifests(v)
	if err != nil {
		return nil, err
	}
	carried, err := overlay.Carry(earlier)
	if err != nil {
		return nil, fmt.Errorf("%w; this render moves your edits into an overlay, so correct the file, or delete it to drop its edits", err)
	}

	m.conversion.isDone = true
	for _, name := range carried.NewServices {
		isGenerated := strings.Contains(string(m.out.File(baseManifests)), strconv.Quote(name))
		if isGenerated {
			const text = "lacked the Service %s, which the bundle now has. If you don't want it, delete it with a patch"
			m.out.Notes = append(m.out.Notes, Note{oldManifests, fmt.Sprintf(text, name)})
		}
	}
	if carried.Objects != "" {
		m.conversion.ownObjects = m.keep.unusedName("own-objects", ".yaml")
		m.out.put(m.conversion.ownObjects, modeSecret, []byte(carried.Objects)) // it may have a Secret
		carried.Resources = append(carried.Resources, m.conversion.ownObjects)
	}
	isNamespaceEdited := carried.Namespace != "" && carried.Namespace != m.earlierPods().Namespace
	if !isNamespaceEdited {
		carried.Namespace = m.s.Namespace
	}
	return expand(kustomizationFile, overlayView{carried, m.s.Name})
}

// earlierPods returns the Spec of the earlier bundle, or today's if its manifest is damaged.
func (m *maker) earlierPods() Spec {
	if len(m.before.Cluster.Nodes) == 0 {
		return m.s
	}
	return m.before.Cluster.withDefaults().asPods()
}

// earlierManifests describes the files of a bundle without an overlay. One that was deleted counts as unedited.
func (m *maker) earlierManifests(v podsView) (overlay.Earlier, error) {
	before := *m
	before.s = m.earlierPods()
	unedited, err := expand("released-kubernetes.yaml", before.view())
	if err != nil {
		return overlay.Earlier{}, err
	}

	e := overlay.Earlier{
		Name: m.s.Name, Kustomization: m.keep.text(kustomizationFile), Manifests: m.keep.text(oldManifests), Unedited: unedited,
		HadMetrics: before.s.metrics(), HasNewImage: before.s.Image != m.s.Image, FormerServices: m.s.servicesOf(m.before.Removed),
		IsOwnFile: func(entry string) bool { return m.isOwnSecretFile(v, entry) },
	}
	if m.editOf(oldManifests) == nil {
		e.Manifests = nil
	}
	if e.Kustomization == nil {
		resources := []string{oldManifests, oldRules}
		if m.appliesSetup() {
			resources = append(resources, "setup.yaml")
		}
		const text = "{resources: [%s], secretGenerator: [{name: %q, options: {immutable: true}}]}"
		e.Kustomization = fmt.Appendf(nil, text, strings.Join(resources, ", "), m.s.Name)
	}
	return e, nil
}

// isOwnSecretFile reports whether the user has added an entry KEY=PATH to a generated Secret. An edited file may also still list
// generated files that have been removed since.
func (m *maker) isOwnSecretFile(v podsView, entry string) bool {
	source := entry[strings.Index(entry, "=")+1:]
	for _, n := range v.Nodes {
		if slices.ContainsFunc(n.Files, func(f podFile) bool { return "nodes/"+f.Source == source }) {
			return false
		}
	}
	hasManifest := m.before.Files != nil
	wasAdded := hasManifest && m.keep.lookup(source) != nil && m.before.hash(source) == ""
	return wasAdded || !mayBeGenerated(source)
}

// mayBeGenerated reports whether a release may have listed a file of the bundle in a Secret.
func mayBeGenerated(source string) bool {
	top, rest, _ := strings.Cut(source, "/")
	_, name, _ := strings.Cut(rest, "/")
	switch top {
	case "nodes":
		return slices.Contains(podFileNames, name) || isCopiedName(name)
	case "monitoring":
		return rest == "metrics-token" || rest == "ca.pem"
	}
	return top == "pods"
}

func isCopiedName(name string) bool {
	return webhookSecretName().MatchString(name) || name == oidcSecretFile || name == oidcCAFile
}

func (s *Spec) servicesOf(ids []string) (names []string) {
	for _, id := range ids {
		names = append(names, s.serviceName(&Node{ID: id}))
	}
	return names
}

// appliesSecretsSeparately reports whether the overlay lacks the Secrets, as it does for Argo CD or Flux.
func (b *Bundle) appliesSecretsSeparately() bool {
	text := b.text(kustomizationFile)
	return overlay.Lists(text, overlay.Base) && !overlay.Lists(text, overlay.Secrets)
}

// checkOverlay warns of each thing in the overlay that keeps the Spec from the pods.
func (m *maker) checkOverlay() {
	s, first := &m.s, &m.s.Nodes[0]
	cluster := overlay.Cluster{
		Name: s.Name, Namespace: s.Namespace, Image: s.Image, Replicas: len(s.Nodes), OTLPEndpoint: s.OTLPEndpoint,
		Ports:    map[string]int{"client": first.ClientPort, "raft": first.RaftPort, "admin": first.AdminPort},
		Services: []string{s.Name + "-nodes"}, FormerServices: s.servicesOf(m.removedNodes()), File: m.keep.text,
	}
	if s.HTTP {
		cluster.Ports["https"], cluster.Services = s.httpPort(first), append(cluster.Services, s.Name+"-http")
	}
	chosen := map[string]any{}
	for i := range s.Nodes {
		cluster.Services = append(cluster.Services, s.serviceName(&s.Nodes[i]))
		maps.Copy(chosen, s.chosen(&s.Nodes[i]))
	}
	cluster.Settings = slices.DeleteFunc(slices.Clone(config.Keys()), func(k config.Key) bool { return chosen[k.Name] == nil })

	text := m.out.text(kustomizationFile)
	if m.out.appliesSecretsSeparately() {
		const note = "doesn't list %s, so a change first needs: kubectl apply -k %[1]s (in the bundle's directory)"
		m.out.Notes = append(m.out.Notes, Note{kustomizationFile, fmt.Sprintf(note, overlay.Secrets)})
	}
	for _, finding := range overlay.Check(text, cluster) {
		m.warn(kustomizationFile, finding.Problem+".", finding.Advice+".")
	}
}

// reportManifestEdit says what has become of an edited manifest of Kubernetes, whose copy is saved. It returns false for other files.
func (m *maker) reportManifestEdit(name, saved string) bool {
	isConverted := m.conversion.isDone && (name == oldManifests || name == kustomizationFile)
	switch {
	case isConverted:
		const text = "your edits are now in the overlay %s, which each render keeps. Check them with kubectl diff -k, and then delete %s"
		m.out.Notes = append(m.out.Notes, Note{name, fmt.Sprintf(text, kustomizationFile, saved)})
	case isKubernetesPart(name) || name == oldRules:
		m.warn(name, "was edited, but each render replaces it.",
			"It saves your version as "+saved+": make that change with a patch in DIR/"+kustomizationFile+", and delete the copy.")
	case name == "backup-reader.yaml" && m.edited[name] != "":
		m.out.Notes = append(m.out.Notes, Note{name, "has your edits and the new image. You can delete the copy " + saved})
	default:
		return false
	}
	return true
}
