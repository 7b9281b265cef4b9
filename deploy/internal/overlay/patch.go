package overlay

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// target is what a patch applies to. Its fields are regular expressions, and "" matches all.
type target struct {
	kind, name string
	isForeign  bool // it selects by labels or annotations that the generated objects lack
}

func targetOf(entry, patch any) target {
	given := at(entry, "target")
	if given == nil {
		id := idOf(patch)
		return target{kind: id.Kind, name: id.Name}
	}

	selectors := asText(at(given, "labelSelector")) + asText(at(given, "annotationSelector"))
	name := asText(at(given, "name"))
	isForeign := name == "" && selectors != "" && !strings.Contains(selectors, "app.kubernetes.io/name=ticketing")
	return target{asText(at(given, "kind")), name, isForeign}
}

func (t target) selects(kind, name string) bool {
	return !t.isForeign && matches(t.kind, kind) && matches(t.name, name)
}

func matches(pattern, text string) bool {
	isMatch, _ := regexp.MatchString("^(?:"+cmp.Or(pattern, ".*")+")$", text) // kubectl reports an invalid one
	return isMatch
}

// elementNames has the names of the generated elements that a JSON patch reaches by their index.
var elementNames = map[string]string{
	"/spec/template/spec/containers/0":                  nodeContainer,
	"/spec/template/spec/volumes/0":                     configVolume,
	"/spec/jobTemplate/spec/template/spec/containers/0": backupContainer,
	"/spec/jobTemplate/spec/template/spec/volumes/1":    configVolume,
}

// asMergePatch returns a strategic merge patch that sets what an operation of a JSON patch sets, or nil.
func asMergePatch(operation any) any {
	isSetting := at(operation, "op") == "add" || at(operation, "op") == "replace"
	if !isSetting {
		return nil
	}

	patch := at(operation, "value")
	if asList(patch) != nil {
		patch = append([]any{replaceList}, asList(patch)...)
	}
	steps := strings.Split(asText(at(operation, "path")), "/")
	for i := len(steps) - 1; i > 0; i-- {
		_, err := strconv.Atoi(steps[i])
		isIndex := err == nil || steps[i] == "-"
		if !isIndex {
			patch = mapping{steps[i]: patch}
			continue
		}

		name := elementNames[strings.Join(steps[:i+1], "/")]
		isInsideElement := i < len(steps)-1 && asMapping(patch) != nil
		if name != "" && isInsideElement {
			asMapping(patch)["name"] = name
		}
		patch = []any{mapping{"$patch": "merge"}, patch} // the first stands for the elements that stay
	}
	return patch
}

// drops reports whether the patch of a list removes the element whose key has a value.
func drops(list any, key, value string) bool {
	element := find(asList(list), key, value)
	if element != nil {
		return element["$patch"] == "delete"
	}
	return slices.ContainsFunc(asList(list), isReplaceList)
}

func isReplaceList(element any) bool {
	return len(asMapping(element)) == 1 && at(element, "$patch") == "replace"
}
