package overlay

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
)

// Cluster is what cluster.toml decides about the manifests.
type Cluster struct {
	Name, Namespace, Image string
	Replicas               int
	Ports                  map[string]int // of a pod, by their names
	OTLPEndpoint           string
	Settings               []config.Key // that cluster.toml has
	Services               []string     // of the nodes and of the HTTP API
	FormerServices         []string     // of removed nodes
	// File returns a file of the bundle, or nil.
	File func(name string) []byte
}

// Finding is something in an overlay that keeps cluster.toml from the pods.
type Finding struct {
	Problem string // it continues a sentence that begins with the overlay's name
	Advice  string
}

const (
	chooseImage = "Delete that, and choose the image in cluster.toml"
	deletePart  = "Delete that part"
)

// checker checks one overlay.
type checker struct {
	Cluster
	findings []Finding
}

// Check reads an overlay, the components that it lists, and their patches. It doesn't run kustomize, and so doesn't see replacements,
// or files outside the bundle.
func Check(text []byte, cluster Cluster) []Finding {
	kustomization, err := onlyMapping(text)
	if err != nil {
		return []Finding{{fmt.Sprintf("is invalid, so kubectl applies nothing: %v", err), "Correct it"}}
	}

	c := &checker{Cluster: cluster}
	for line := range strings.Lines(string(text)) {
		left, isLeft := strings.CutPrefix(line, LeftMark)
		if isLeft {
			advice := fmt.Sprintf("%s. Then delete its line %q", strings.TrimSpace(left), strings.TrimSpace(LeftMark))
			c.report(advice, "lacks an edit of yours that couldn't be carried over")
		}
	}
	c.parts(kustomization.value)
	c.changes(".", kustomization.value)
	for _, entry := range asList(at(kustomization.value, "components")) {
		dir := path.Clean(asText(entry))
		component, err := onlyMapping(c.File(path.Join(dir, "kustomization.yaml")))
		if err == nil && dir != Secrets {
			c.changes(dir, component.value)
		}
	}
	return c.findings
}

// changes checks what the kustomization of a directory does to the objects.
func (c *checker) changes(dir string, kustomization any) {
	c.transformers(kustomization)
	for _, field := range []string{"patches", "patchesJson6902", "patchesStrategicMerge"} {
		for _, entry := range asList(at(kustomization, field)) {
			c.patchEntry(dir, entry)
		}
	}
}

// report adds a finding, once.
func (c *checker) report(advice, problem string, args ...any) {
	finding := Finding{fmt.Sprintf(problem, args...), advice}
	if !slices.Contains(c.findings, finding) {
		c.findings = append(c.findings, finding)
	}
}

// Lists reports whether an overlay has an entry among its resources or components.
func Lists(text []byte, part string) bool {
	kustomization, _ := onlyMapping(text) // an invalid one lists nothing
	return lists(kustomization.value, part)
}

func lists(kustomization any, part string) bool {
	entries := slices.Concat(asList(at(kustomization, "resources")), asList(at(kustomization, "components")))
	return slices.ContainsFunc(entries, func(entry any) bool { return path.Clean(asText(entry)) == part })
}

func (c *checker) parts(kustomization any) {
	if !lists(kustomization, Base) {
		c.report("Add it to the resources", "doesn't list %s, so no change of cluster.toml reaches the pods", Base)
	}

	namespace := asText(at(kustomization, "namespace"))
	if namespace != c.Namespace {
		c.report("Give both files the same namespace",
			"has the namespace %q, but cluster.toml makes the nodes look for each other in %q", namespace, c.Namespace)
	}
}

// transformers checks the keys that change names, images and replicas. An entry that only names another registry lets a new tag through.
func (c *checker) transformers(kustomization any) {
	for _, key := range []string{"namePrefix", "nameSuffix"} {
		if asText(at(kustomization, key)) != "" {
			c.report(deletePart, "has a %s, but the nodes find their files and each other by the name in cluster.toml", key)
		}
	}
	for _, entry := range asList(at(kustomization, "images")) {
		name := asText(at(entry, "name"))
		isOurs := c.Image == name || strings.HasPrefix(c.Image, name+":") || strings.HasPrefix(c.Image, name+"@")
		pinned := ""
		switch {
		case at(entry, "digest") != nil:
			pinned = fmt.Sprintf("@%v", at(entry, "digest"))
		case at(entry, "newTag") != nil:
			pinned = fmt.Sprintf(":%v", at(entry, "newTag"))
		}
		if isOurs && !strings.HasSuffix(c.Image, pinned) {
			c.report(chooseImage, "has %s below images, so the pods don't get the image of cluster.toml, %s", pinned[1:], c.Image)
		}
	}
	for _, entry := range asList(at(kustomization, "replicas")) {
		if at(entry, "name") == c.Name {
			c.replicas(at(entry, "count"))
		}
	}
}

// patchEntry checks an entry of a list of patches. It has the patch itself, or the name of its file in a directory.
func (c *checker) patchEntry(dir string, entry any) {
	text := c.File(path.Join(dir, cmp.Or(asText(at(entry, "path")), asText(entry))))
	if text == nil {
		text = []byte(cmp.Or(asText(at(entry, "patch")), asText(entry)))
	}
	patches, _ := documents(text) // kubectl reports an invalid one

	for _, p := range patches {
		t := targetOf(entry, p.value)
		if asMapping(p.value) != nil {
			c.patch(t, p.value)
		}
		for _, operation := range asList(p.value) {
			c.patch(t, asMergePatch(operation))
		}
	}
}
