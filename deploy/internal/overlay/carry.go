package overlay

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// The files of a bundle without an overlay.
const (
	oldManifests = "kubernetes.yaml"
	oldRules     = "monitoring/prometheus-rule.yaml"
)

// operatorGroup is the API group of the Prometheus operator.
const operatorGroup = "monitoring.coreos.com"

// Earlier is a bundle without an overlay, whose user may have edited both of its files.
type Earlier struct {
	Name          string // of the cluster
	Kustomization []byte
	Manifests     []byte // nil if they weren't edited
	Unedited      []byte // the manifests as the release generated them

	HadMetrics     bool
	HasNewImage    bool     // cluster.toml has just got another image, which wins over an edit
	FormerServices []string // of removed nodes; edited manifests may still have them
	// IsOwnFile reports whether the user has added an entry KEY=PATH to a generated Secret.
	IsOwnFile func(entry string) bool
}

// Overlay is the content of a kustomization.yaml.
type Overlay struct {
	Namespace  string
	Resources  []string
	Components []string
	Others     string // further keys, in YAML
	Patches    string // a list in YAML

	// Objects has the objects that the user added to the manifests. They need a file of their own.
	Objects string
	// Left describes the edits that weren't carried over, and what to do.
	Left []string
	// NewServices are those that the edited manifests lack. The user has deleted them, or they are newer than the edit.
	NewServices []string
}

// patch is an entry of "patches". With a target, kustomize skips it instead of failing if a later render removes the object.
type patch struct {
	Target objectID `yaml:"target,flow"`
	Patch  string   `yaml:"patch"`
}

// carrier makes one overlay.
type carrier struct {
	Earlier
	out     Overlay
	patches []any
}

// Carry returns an overlay that reproduces the earlier files with today's parts. It fails only if one of them isn't valid YAML.
func Carry(e Earlier) (Overlay, error) {
	kustomization, err := onlyMapping(e.Kustomization)
	if err != nil {
		return Overlay{}, fmt.Errorf("kustomization.yaml: %w", err)
	}
	edited, err := documents(e.Manifests)
	if err != nil {
		return Overlay{}, fmt.Errorf("%s: %w", oldManifests, err)
	}
	unedited, err := documents(e.Unedited)
	if err != nil {
		return Overlay{}, err
	}

	if e.Manifests == nil {
		edited = unedited
	}

	c := &carrier{Earlier: e}
	c.out.Namespace = asText(at(kustomization.value, "namespace"))
	err = c.objects(unedited, edited)
	c.leaveOrder(kustomization.value)
	err = errors.Join(
		err,
		c.resources(kustomization.value, edited),
		c.secrets(kustomization.value),
		c.otherKeys(kustomization),
	)
	return c.out, err
}

// objects makes a patch for each changed or removed object, and collects the added ones.
func (c *carrier) objects(unedited, edited []document) error {
	// The nodes decide these fields. In an edited file they are outdated, because no render has reached it.
	d := differ{ignored: []string{"items", "replicas"}}
	if c.HasNewImage {
		d.ignored = append(d.ignored, "image")
	}

	var errs []error
	var added []string
	for _, object := range edited {
		id := idOf(object.value)
		original := objectIn(unedited, id)
		isFormer := id.Kind == "Service" && slices.Contains(c.FormerServices, id.Name)
		switch {
		case original != nil:
			errs = append(errs, c.addPatch(original, d.mappings(original, asMapping(object.value))))
		case !isFormer:
			text, err := encode(object.node)
			added, errs = append(added, text), append(errs, err)
		}
	}
	c.out.Objects = strings.Join(added, "---\n")

	for _, object := range unedited {
		id := idOf(object.value)
		switch {
		case objectIn(edited, id) != nil:
		case id.Kind == "ServiceMonitor": // see resources
		case id.Kind == "Service":
			c.out.NewServices = append(c.out.NewServices, id.Name)
		default:
			errs = append(errs, c.addPatch(asMapping(object.value), mapping{"$patch": "delete"}))
		}
	}
	return errors.Join(errs...)
}

// leaveOrder reports the keys that kustomize applied after the edits of the manifests, but applies before their patches.
func (c *carrier) leaveOrder(kustomization any) {
	for _, key := range []string{"components", "patchesStrategicMerge"} {
		isOvertaken := c.patches != nil && asList(at(kustomization, key)) != nil
		if isOvertaken {
			const text = "Your edits of %s are now patches, and can undo your %s. Correct them if kubectl diff -k shows that"
			c.out.Left = append(c.out.Left, fmt.Sprintf(text, oldManifests, key))
		}
	}
}

func objectIn(list []document, id objectID) mapping {
	for _, d := range list {
		if idOf(d.value) == id {
			return asMapping(d.value)
		}
	}
	return nil
}

// addPatch adds a strategic merge patch for an object, unless it changes no field.
func (c *carrier) addPatch(object, fields mapping) error {
	if len(fields) == 0 {
		return nil
	}
	id := idOf(object)
	metadata := mapping{"name": id.Name}
	maps.Copy(metadata, asMapping(fields["metadata"]))
	fields["apiVersion"], fields["kind"], fields["metadata"] = object["apiVersion"], id.Kind, metadata

	text, err := encode(fields)
	c.patches = append(c.patches, patch{id, text})
	return err
}

func header(apiVersion, kind, name string) mapping {
	return mapping{"apiVersion": apiVersion, "kind": kind, "metadata": mapping{"name": name}}
}

// resources puts today's parts in the place of the generated files. Of the monitoring, it keeps what the user had.
func (c *carrier) resources(kustomization any, edited []document) error {
	hasRules := false
	for _, entry := range asList(at(kustomization, "resources")) {
		name := asText(entry)
		switch path.Clean(name) {
		case oldManifests:
			c.out.Resources = append(c.out.Resources, Base)
		case oldRules:
			hasRules = true
		default:
			c.out.Resources = append(c.out.Resources, name)
		}
	}

	hasMonitor := objectIn(edited, objectID{operatorGroup, "ServiceMonitor", c.Name}) != nil
	hasRemovedBoth := c.HadMetrics && !hasRules && !hasMonitor
	if hasRemovedBoth || !slices.Contains(c.out.Resources, Base) {
		return nil
	}
	c.out.Resources = append(c.out.Resources, Monitoring)

	const operator = operatorGroup + "/v1"
	switch {
	case hasRules && !hasMonitor:
		return c.addPatch(header(operator, "ServiceMonitor", c.Name), mapping{"$patch": "delete"})
	case hasMonitor && !hasRules && c.HadMetrics:
		return c.addPatch(header(operator, "PrometheusRule", c.Name), mapping{"$patch": "delete"})
	}
	return nil
}

func (c *carrier) isOurGenerator(generator any) bool {
	name := at(generator, "name")
	return name == c.Name || name == c.Name+"-metrics"
}

// secrets puts the part Secrets in the place of the generated entries of secretGenerator.
func (c *carrier) secrets(kustomization any) error {
	var errs []error
	for _, generator := range asList(at(kustomization, "secretGenerator")) {
		if !c.isOurGenerator(generator) {
			continue
		}
		c.out.Components = []string{Secrets}
		c.leaveOwnData(generator)
		c.leaveOptions(generator, at(kustomization, "generatorOptions"))
		errs = append(errs, c.carryMetadata(generator, at(kustomization, "generatorOptions")))
	}
	if c.out.Components == nil {
		c.out.Left = append(c.out.Left, "You made the pods' Secret in your own way. They now need the Secrets of "+Secrets+
			": list that under components, or apply it separately")
	}

	for _, entry := range asList(at(kustomization, "components")) {
		c.out.Components = append(c.out.Components, asText(entry))
	}
	return errors.Join(errs...)
}

// leaveOwnData reports what the user has added to a generated Secret. It names no literal, because that is a secret.
func (c *carrier) leaveOwnData(generator any) {
	var own []string
	for _, entry := range asList(at(generator, "files")) {
		if c.IsOwnFile(asText(entry)) {
			own = append(own, fmt.Sprintf("the file %q", entry))
		}
	}
	for _, field := range []string{"literals", "envs"} {
		if at(generator, field) != nil {
			own = append(own, "your "+field)
		}
	}
	for _, what := range own {
		const text = "The Secret %s no longer has %s. Use a Secret of your own, mount it with a patch, and correct the settings that name it"
		c.out.Left = append(c.out.Left, fmt.Sprintf(text, at(generator, "name"), what))
	}
}

// leaveOptions reports that the user has changed how the pods' Secret is named or stored.
func (c *carrier) leaveOptions(generator, commonOptions any) {
	isOn := func(option string) bool {
		return at(generator, "options", option) == true || at(commonOptions, option) == true
	}
	isChanged := isOn("disableNameSuffixHash") || !isOn("immutable")
	if isChanged && at(generator, "name") == c.Name {
		const text = "The Secret %s is immutable and has a hash in its name, despite your options. Correct what relies on a fixed name"
		c.out.Left = append(c.out.Left, fmt.Sprintf(text, c.Name))
	}
}

// carryMetadata makes a patch of the labels and annotations that the user gave a generated Secret.
func (c *carrier) carryMetadata(generator, commonOptions any) error {
	metadata := mapping{}
	for _, field := range []string{"labels", "annotations"} {
		pairs := mapping{}
		maps.Copy(pairs, asMapping(at(commonOptions, field)))
		maps.Copy(pairs, asMapping(at(generator, "options", field)))
		delete(pairs, "app.kubernetes.io/name")
		delete(pairs, "app.kubernetes.io/instance")
		if len(pairs) > 0 {
			metadata[field] = pairs
		}
	}
	if len(metadata) == 0 {
		return nil
	}
	return c.addPatch(header("v1", "Secret", asText(at(generator, "name"))), mapping{"metadata": metadata})
}

// otherKeys keeps all that the user has added to the kustomization, with its comments. The user's patches follow the carried ones,
// because they were applied to the edited manifests.
func (c *carrier) otherKeys(kustomization document) error {
	others := &yaml.Node{Kind: yaml.MappingNode}
	for pair := range slices.Chunk(kustomization.node.Content[0].Content, 2) {
		key, value := pair[0], pair[1]
		switch key.Value {
		case "apiVersion", "kind", "namespace", "resources", "components":
		case "patches":
			for _, entry := range value.Content {
				c.patches = append(c.patches, entry)
			}
		case "secretGenerator":
			value.Content = slices.DeleteFunc(value.Content, c.isOurGeneratorNode)
			if len(value.Content) > 0 {
				others.Content = append(others.Content, key, value)
			}
		default:
			others.Content = append(others.Content, key, value)
		}
	}

	var othersErr, patchesErr error
	if others.Content != nil {
		c.out.Others, othersErr = encode(others)
	}
	if c.patches != nil {
		c.out.Patches, patchesErr = encode(c.patches)
	}
	return errors.Join(othersErr, patchesErr)
}

func (c *carrier) isOurGeneratorNode(node *yaml.Node) bool {
	var generator any
	err := node.Decode(&generator)
	return err == nil && c.isOurGenerator(generator)
}
