//go:build e2e && unix

package compat

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// description is an OpenAPI document. The tests of both APIs compare theirs with the code.
type description struct {
	root map[string]any
	note func(words ...string)
}

// describe notes each operation of an API, with its parameters, statuses and fields. So it also covers
// the fields that only rare answers have. The names of schemas don't count.
func (o *observer) describe(api, text string) {
	d := description{note: o.note}
	check(o.t, yaml.Unmarshal([]byte(text), &d.root))
	for path, methods := range d.object(d.root["paths"]) {
		for method, value := range d.object(methods) {
			d.operation(strings.Join([]string{"described", api, method, path}, " "), d.object(value))
		}
	}
}

// object follows references. It returns nil for anything but an object.
func (d description) object(value any) map[string]any {
	object, _ := value.(map[string]any)
	ref, ok := object["$ref"].(string)
	if !ok {
		return object
	}
	object = d.root
	for name := range strings.SplitSeq(strings.TrimPrefix(ref, "#/"), "/") {
		object = d.object(object[name])
	}
	return object
}

func items(value any) []any {
	list, _ := value.([]any)
	return list
}

func (d description) operation(name string, operation map[string]any) {
	d.note(name)
	for _, value := range items(operation["parameters"]) {
		parameter := d.object(value)
		d.schema(fmt.Sprint(name, " ", parameter["in"], " ", parameter["name"]), parameter["schema"], nil)
	}
	d.body(name+" request", operation["requestBody"])
	for status, response := range d.object(operation["responses"]) {
		d.body(name+" "+status, response)
	}
}

func (d description) body(name string, body any) {
	for mediaType, content := range d.object(d.object(body)["content"]) {
		d.schema(name+" "+mediaType+" ", d.object(content)["schema"], nil)
	}
}

// schema notes a value with its fields. outer has the references around it, which ends a recursive schema.
func (d description) schema(path string, value any, outer []any) {
	raw, ok := value.(map[string]any)
	if !ok || slices.Contains(outer, raw["$ref"]) {
		return
	}
	if ref := raw["$ref"]; ref != nil {
		outer = append(slices.Clip(outer), ref)
	}
	schema := d.object(raw)
	d.note(path, fmt.Sprint(schema["type"]))
	if value, ok := schema["default"]; ok {
		d.note(path, "default", fmt.Sprint(value))
	}
	for _, value := range items(schema["enum"]) {
		d.note(path, "value", fmt.Sprint(value))
	}
	for name, inner := range d.object(schema["properties"]) {
		d.schema(path+"."+name, inner, outer)
	}
	d.schema(path+"[]", schema["items"], outer)
	d.schema(path+".*", schema["additionalProperties"], outer)
}
