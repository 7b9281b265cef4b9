package lint

import (
	"path"
	"testing"

	"go.yaml.in/yaml/v3"
)

// With several fields on one line, diffs are hard to read, and unrelated changes conflict.
func TestOpenAPIFilesHaveOneFieldPerLine(t *testing.T) {
	t.Parallel()
	found := false
	for _, f := range tree(t) {
		if path.Base(f.path) != "openapi.yaml" {
			continue
		}
		found = true
		var document yaml.Node
		if err := yaml.Unmarshal(f.text, &document); err != nil {
			t.Fatalf("%s: %v", f.path, err)
		}
		for _, line := range crowdedLines(&document) {
			t.Errorf("%s:%d has several fields in braces: put each field on its own line", f.path, line)
		}
	}
	if !found {
		t.Error("found no openapi.yaml")
	}
}

// crowdedLines returns the line numbers of the flow mappings that have more than one field.
func crowdedLines(node *yaml.Node) []int {
	isFlowMapping := node.Kind == yaml.MappingNode && node.Style&yaml.FlowStyle != 0
	fields := len(node.Content) / 2 // names and values alternate
	if isFlowMapping && fields > 1 {
		return []int{node.Line}
	}
	var lines []int
	for _, child := range node.Content {
		lines = append(lines, crowdedLines(child)...)
	}
	return lines
}
