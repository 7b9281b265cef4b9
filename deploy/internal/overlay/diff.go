package overlay

import (
	"reflect"
	"slices"
)

// mergeKeys has the lists of the generated objects that a strategic merge patch merges, with the keys that can identify an element.
// A patch replaces any other list.
var mergeKeys = map[string][]string{
	"containers":   {"name"},
	"env":          {"name"},
	"ports":        {"containerPort", "port"},
	"volumeMounts": {"mountPath"},
	"volumes":      {"name"},
}

// orderedLists are those whose order matters: kubectl exec uses the first container, and a variable can refer to earlier ones.
// kustomize puts the elements of a patch first, so the patch must also name the unchanged ones.
var orderedLists = []string{"containers", "env"}

// differ computes strategic merge patches.
type differ struct {
	ignored []string // fields that a patch leaves alone
}

// mappings returns the patch that turns one mapping into another. It is empty if they are equal.
func (d differ) mappings(from, to mapping) mapping {
	patch := mapping{}
	for field := range from {
		_, stays := to[field]
		if !stays {
			patch[field] = nil
		}
	}
	for field, value := range to {
		change, differs := d.values(field, from[field], value)
		if differs {
			patch[field] = change
		}
	}
	for _, field := range d.ignored {
		_, isGenerated := from[field]
		if isGenerated {
			delete(patch, field)
		}
	}
	return patch
}

func (d differ) values(field string, from, to any) (patch any, differs bool) {
	areMappings := asMapping(from) != nil && asMapping(to) != nil
	areMerged := mergeKeys[field] != nil && asList(from) != nil && asList(to) != nil
	switch {
	case areMappings:
		fields := d.mappings(asMapping(from), asMapping(to))
		return fields, len(fields) > 0
	case areMerged:
		return d.lists(field, asList(from), asList(to))
	}
	return to, !reflect.DeepEqual(from, to)
}

// lists returns the patch for a list whose elements are merged.
func (d differ) lists(field string, from, to []any) (patch []any, differs bool) {
	for _, element := range to {
		id := identity(field, element)
		original := find(field, from, id)
		if original == nil {
			patch, differs = append(patch, element), true
			continue
		}

		fields := d.mappings(original, asMapping(element))
		isChanged := len(fields) > 0
		differs = differs || isChanged
		if isChanged || slices.Contains(orderedLists, field) {
			fields[id.key] = id.value
			patch = append(patch, fields)
		}
	}
	for _, element := range from {
		id := identity(field, element)
		if find(field, to, id) == nil {
			patch, differs = append(patch, mapping{id.key: id.value, "$patch": "delete"}), true
		}
	}
	return patch, differs
}

// elementID identifies an element of a merged list.
type elementID struct {
	key   string
	value any
}

func identity(field string, element any) elementID {
	for _, key := range mergeKeys[field] {
		if at(element, key) != nil {
			return elementID{key, at(element, key)}
		}
	}
	return elementID{}
}

// find returns an element of a merged list, or nil.
func find(field string, list []any, id elementID) mapping {
	for _, element := range list {
		if reflect.DeepEqual(identity(field, element), id) {
			return asMapping(element)
		}
	}
	return nil
}
