package overlay

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// Cluster is what cluster.toml decides about the manifests.
type Cluster struct {
	Name, Namespace, Image string
	Replicas               int
	Ports                  []int // of a pod
	OTLPEndpoint           string
	FormerServices         []string // of removed nodes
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

// Check reads an overlay and its patches. It doesn't run kustomize, and so doesn't see the user's own components or replacements.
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
	c.transformers(kustomization.value)
	for _, field := range []string{"patches", "patchesJson6902", "patchesStrategicMerge"} {
		for _, entry := range asList(at(kustomization.value, field)) {
			c.patchEntry(entry)
		}
	}
	return c.findings
}

// report adds a finding, once.
func (c *checker) report(advice, problem string, args ...any) {
	finding := Finding{fmt.Sprintf(problem, args...), advice}
	if !slices.Contains(c.findings, finding) {
		c.findings = append(c.findings, finding)
	}
}

// Lists reports whether an overlay has an entry among its resources.
func Lists(text []byte, resource string) bool {
	kustomization, _ := onlyMapping(text) // an invalid one lists nothing
	return lists(kustomization.value, resource)
}

func lists(kustomization any, resource string) bool {
	isIt := func(entry any) bool { return path.Clean(asText(entry)) == resource }
	return slices.ContainsFunc(asList(at(kustomization, "resources")), isIt)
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

// transformers checks the keys images and replicas. An entry that only names another registry lets a new tag through.
func (c *checker) transformers(kustomization any) {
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

// patchEntry checks an entry of a list of patches. It has the patch itself, or the name of its file.
func (c *checker) patchEntry(entry any) {
	text := c.File(path.Clean(cmp.Or(asText(at(entry, "path")), asText(entry))))
	if text == nil {
		text = []byte(cmp.Or(asText(at(entry, "patch")), asText(entry)))
	}
	patches, _ := documents(text) // kubectl reports an invalid one

	for _, p := range patches {
		target := idOf(p.value)
		if at(entry, "target") != nil {
			target = objectID{asText(at(entry, "target", "kind")), asText(at(entry, "target", "name"))}
		}
		c.patch(target, p.value)
	}
}

// patch checks a strategic merge patch, or the list of operations of a JSON patch.
func (c *checker) patch(target objectID, patch any) {
	isOurs := slices.Contains([]string{"", c.Name, c.Name + "-backup"}, target.Name)
	switch {
	case target.Kind == "Service" && slices.Contains(c.FormerServices, target.Name):
		c.report("Give the patch to the new node's Service, or delete it", "patches the Service %s, whose node was removed", target.Name)
	case !isOurs:
	case target.Kind == "StatefulSet" && at(patch, "$patch") == "delete":
		c.report("Patch it instead", "deletes the generated StatefulSet, so no change of cluster.toml reaches the pods")
	case asList(patch) != nil:
		for _, operation := range asList(patch) {
			c.operation(target, asText(at(operation, "path")), at(operation, "value"))
		}
	default:
		c.field(target, "", patch)
	}
}

func (c *checker) operation(target objectID, pointer string, value any) {
	isOfConfig := strings.Contains(pointer, "/volumes/0/secret/")
	switch {
	case strings.HasSuffix(pointer, "/containers/0/image"):
		c.image(value)
	case isOfConfig:
		c.configVolume(mapping{path.Base(pointer): value})
	default:
		c.field(target, path.Base(pointer), value)
	}
}

// field checks the value that a patch gives a field, and all below it.
func (c *checker) field(target objectID, name string, value any) {
	switch {
	case name == "replicas" && target.Kind == "StatefulSet":
		c.replicas(value)
	case name == "ingress" && target.Kind == "NetworkPolicy":
		c.ingress(value)
	}
	for _, element := range asList(value) {
		c.element(name, element)
		c.field(target, "", element)
	}
	for _, key := range slices.Sorted(maps.Keys(asMapping(value))) {
		c.field(target, key, at(value, key))
	}
}

// element checks an element of the list in a field.
func (c *checker) element(field string, element any) {
	name := at(element, "name")
	isOurContainer := field == "containers" && (name == "ticketing" || name == "backup")
	isDeleted := at(element, "$patch") == "delete"
	endpoint := at(element, "value")
	hasOtherEndpoint := c.OTLPEndpoint != "" && (isDeleted || endpoint != nil && endpoint != c.OTLPEndpoint)
	port, _ := at(element, "containerPort").(int)

	switch {
	case isOurContainer && at(element, "image") != nil:
		c.image(at(element, "image"))
	case field == "volumes" && name == "config":
		c.configVolume(at(element, "secret"))
	case field == "env" && name == "OTEL_EXPORTER_OTLP_ENDPOINT" && hasOtherEndpoint:
		c.report(deletePart, "patches %s, so the pods don't get otlp_endpoint of cluster.toml", name)
	case field == "ports" && isDeleted && slices.Contains(c.Ports, port):
		c.report(deletePart, "has a patch that deletes the port %d of cluster.toml from the pods", port)
	}
}

func (c *checker) image(image any) {
	if image != c.Image {
		c.report(chooseImage, "has a patch with the image %v, so the pods don't get that of cluster.toml, %s", image, c.Image)
	}
}

func (c *checker) replicas(count any) {
	if count != c.Replicas {
		c.report(deletePart, "sets %v replicas, but cluster.toml has %d nodes", count, c.Replicas)
	}
}

func (c *checker) configVolume(secret any) {
	for _, field := range []string{"secretName", "items"} {
		if at(secret, field) != nil {
			c.report(deletePart, "patches %s of the volume config, so new files and settings don't reach the pods", field)
		}
	}
}

// ingress checks rules that replace those of the NetworkPolicy. A rule without ports, or with a named one, may admit any.
func (c *checker) ingress(rules any) {
	var admitted []any
	for _, rule := range asList(rules) {
		ports := asList(at(rule, "ports"))
		isNamed := func(port any) bool { return asText(at(port, "port")) != "" }
		if ports == nil || slices.ContainsFunc(ports, isNamed) {
			return
		}
		for _, port := range ports {
			admitted = append(admitted, at(port, "port"))
		}
	}
	for _, port := range c.Ports {
		if !slices.Contains(admitted, any(port)) {
			c.report("Add that port to them", "replaces the NetworkPolicy's rules, and admits nobody to the port %d of cluster.toml", port)
		}
	}
}
