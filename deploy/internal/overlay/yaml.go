package overlay

import (
	"bytes"
	"errors"
	"io"
	"path"
	"strings"

	"go.yaml.in/yaml/v3"
)

// mapping is a decoded YAML mapping.
type mapping = map[string]any

// document is a YAML document. Its node has the comments and the order of the keys.
type document struct {
	node  *yaml.Node
	value any
}

// documents returns the documents of a file, without empty ones.
func documents(text []byte) ([]document, error) {
	var list []document
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for {
		d := document{node: &yaml.Node{}}
		err := decoder.Decode(d.node)
		if errors.Is(err, io.EOF) {
			return list, nil
		}
		if err == nil {
			err = d.node.Decode(&d.value)
		}
		if err != nil {
			return nil, err
		}
		if d.value != nil {
			expandAliases(d.node) // Decode has rejected cycles and excessive ones
			list = append(list, d)
		}
	}
}

// expandAliases replaces each alias by what it names, so that a part of a document can be written without the rest.
func expandAliases(node *yaml.Node) {
	node.Anchor = ""
	for i, child := range node.Content {
		if child.Kind == yaml.AliasNode {
			node.Content[i] = child.Alias // it comes earlier, and so is already expanded
			continue
		}
		expandAliases(child)
	}
}

// onlyMapping returns the document of a file that must be one mapping.
func onlyMapping(text []byte) (document, error) {
	list, err := documents(text)
	if err != nil {
		return document{}, err
	}
	if len(list) != 1 || asMapping(list[0].value) == nil {
		return document{}, errors.New("it must be one YAML document with keys and values")
	}
	return list[0], nil
}

// encode returns a value or a node as YAML.
func encode(value any) (string, error) {
	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	err := errors.Join(encoder.Encode(value), encoder.Close())
	return text.String(), err
}

// at returns the value below some keys, or nil.
func at(value any, keys ...string) any {
	for _, key := range keys {
		value = asMapping(value)[key]
	}
	return value
}

// These return the zero value for a value of another type.

func asMapping(value any) mapping {
	m, _ := value.(mapping)
	return m
}

func asList(value any) []any {
	list, _ := value.([]any)
	return list
}

func asText(value any) string {
	text, _ := value.(string)
	return text
}

// objectID identifies an object of Kubernetes in a namespace. It is also the target of a patch.
type objectID struct {
	Group string `yaml:"group,omitempty"`
	Kind  string `yaml:"kind"`
	Name  string `yaml:"name"`
}

func idOf(object any) objectID {
	group, _ := path.Split(asText(at(object, "apiVersion")))
	return objectID{strings.TrimSuffix(group, "/"), asText(at(object, "kind")), asText(at(object, "metadata", "name"))}
}
