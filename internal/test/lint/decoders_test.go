package lint

import (
	"go/ast"
	"slices"
	"testing"
)

// decoders are the functions that decode a document without limits.
var decoders = []string{"json.Unmarshal", "json.NewDecoder", "toml.Unmarshal", "toml.NewDecoder"}

// ownLimits lists the files and directories that may call decoders, with the reason.
var ownLimits = map[string]string{
	"internal/base/safedecode":                                "it has the limits",
	"internal/clientlib/clientfile":                           "the client library must not link the TOML library; a file has 1 MiB and flat fields",
	"internal/base/jsonbody":                                  "it only looks for a syntax error, and builds no value",
	"cmd/internal/runreport":                                  "it reads its user's own files of 8 KiB, and a pipe from its parent",
	"cmd/ticketing/internal/runcmd/supervisor/guard_linux.go": "it reads a pipe from its own parent",
	"cmd/internal/support/filter.go":                          "it decodes one string",
	"core/httpapi/value.go":                                   "a body has 32 KiB at most and flat fields, and each pass costs throughput",
	"core/replica/disk_note.go":                               "a note has 64 KiB and a checksum",
	"core/replica/recovery_plan.go":                           "a peers file has 64 KiB and flat fields",
	"core/replica/internal/store":                             "it reads its own metadata, and reports anything else as damage",

	"tools/benchmarks":               "not part of the product",
	"cmd/ticketing/internal/clitest": "not part of the product",
	"internal/test":                  "not part of the product",
}

func checkDecoders(p parsed) (found []finding) {
	for path := range ownLimits {
		if within(p.path, path) {
			return nil
		}
	}
	ast.Inspect(p.File, func(n ast.Node) bool {
		if name := qualifiedName(n); slices.Contains(decoders, name) {
			found = append(found, p.at(n, name+" has no limits of nesting and counts; use internal/base/safedecode"))
		}
		return true
	})
	return found
}

// qualifiedName returns a name such as "json.Unmarshal", or "" for any other node.
func qualifiedName(n ast.Node) string {
	selector, ok := n.(*ast.SelectorExpr)
	if !ok {
		return ""
	}
	pkg, ok := selector.X.(*ast.Ident)
	if !ok {
		return ""
	}
	return pkg.Name + "." + selector.Sel.Name
}

func TestDocumentsAreDecodedWithinLimits(t *testing.T) {
	t.Parallel()
	for _, f := range goTree(t) {
		if !f.isTest() {
			report(t, checkDecoders(parse(t, f)))
		}
	}
	sample := file{"admin/a.go", []byte("package a\nvar _ = json.Unmarshal(nil, nil)")}
	if found := checkDecoders(parse(t, sample)); len(found) != 1 {
		t.Errorf("a bad sample: got %v, want one finding", found)
	}
}
