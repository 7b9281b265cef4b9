package deploy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/deploy/internal/overlay"
)

// oldManifests has all objects in a bundle up to 0.4.0.
const oldManifests = "kubernetes.yaml"

// conversion is what this render has done with the edits of a bundle up to 0.4.0.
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

// convertedOverlay returns the overlay for a bundle up to 0.4.0. It keeps the monitoring, which was always on, and the user's edits.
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

// earlierManifests describes the files of a bundle up to 0.4.0. One that was deleted counts as unedited.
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
		resources := []string{oldManifests, "monitoring/prometheus-rule.yaml"}
		if m.appliesSetup() {
			resources = append(resources, "setup.yaml")
		}
		e.Kustomization = fmt.Appendf(nil, "{resources: [%s], secretGenerator: [{name: %q}]}", strings.Join(resources, ", "), m.s.Name)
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
	top, _, _ := strings.Cut(source, "/")
	isAmongGenerated := slices.Contains([]string{"nodes", "pods", "monitoring"}, top)
	wasAdded := m.keep.lookup(source) != nil && m.before.hash(source) == ""
	return !isAmongGenerated || wasAdded
}

func (s *Spec) servicesOf(ids []string) (names []string) {
	for _, id := range ids {
		names = append(names, s.serviceName(&Node{ID: id}))
	}
	return names
}

// checkOverlay warns of each thing in the overlay that keeps the Spec from the pods.
func (m *maker) checkOverlay() {
	s, first := &m.s, &m.s.Nodes[0]
	cluster := overlay.Cluster{
		Name: s.Name, Namespace: s.Namespace, Image: s.Image, Replicas: len(s.Nodes), OTLPEndpoint: s.OTLPEndpoint,
		Ports: []int{first.ClientPort, first.RaftPort, first.AdminPort}, FormerServices: s.servicesOf(m.removedNodes()), File: m.keep.text,
	}
	if s.HTTP {
		cluster.Ports = append(cluster.Ports, s.httpPort(first))
	}
	for _, finding := range overlay.Check(m.out.text(kustomizationFile), cluster) {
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
	case isKubernetesPart(name):
		m.warn(name, "was edited, but each render replaces it.",
			"It saves your version as "+saved+": make that change with a patch in DIR/"+kustomizationFile+", and delete the copy.")
	case name == "backup-reader.yaml" && m.edited[name] != "":
		m.out.Notes = append(m.out.Notes, Note{name, "has your edits and the new image. You can delete the copy " + saved})
	default:
		return false
	}
	return true
}
