package overlay

import (
	"reflect"
	"slices"
)

// mergeKeys has the lists of the generated objects that a strategic merge patch merges, with the key that identifies an element.
// A patch replaces any other list, except ports.
var mergeKeys = map[string]string{"containers": "name", "env": "name", "volumeMounts": "mountPath", "volumes": "name"}

// replaceList is the element that makes a patch replace a list that it would merge.
var replaceList = mapping{"$patch": "replace"}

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
	areLists := asList(from) != nil && asList(to) != nil
	switch {
	case areMappings:
		fields := d.mappings(asMapping(from), asMapping(to))
		return fields, len(fields) > 0
	case areLists && field == "ports": // kustomize drops parts of a merge in silence if only some ports have a protocol
		return append([]any{replaceList}, asList(to)...), !reflect.DeepEqual(from, to)
	case areLists && mergeKeys[field] != "":
		return d.lists(field, asList(from), asList(to))
	}
	return to, !reflect.DeepEqual(from, to)
}

// lists returns the patch for a list whose elements are merged.
func (d differ) lists(field string, from, to []any) (patch []any, differs bool) {
	key := mergeKeys[field]
	for _, element := range to {
		original := find(from, key, at(element, key))
		if original == nil {
			patch, differs = append(patch, element), true
			continue
		}

		fields := d.mappings(original, asMapping(element))
		isChanged := len(fields) > 0
		differs = differs || isChanged
		if isChanged || slices.Contains(orderedLists, field) {
			fields[key] = at(element, key)
			patch = append(patch, fields)
		}
	}
	for _, element := range from {
		if find(to, key, at(element, key)) == nil {
			patch, differs = append(patch, mapping{key: at(element, key), "$patch": "delete"}), true
		}
	}
	return patch, differs
}

// find returns the first element of a list whose key has a value, or nil.
func find(list []any, key string, value any) mapping {
	for _, element := range list {
		if reflect.DeepEqual(at(element, key), value) {
			return asMapping(element)
		}
	}
	return nil
}
