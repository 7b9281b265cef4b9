package lint

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

// noticeFunc is what one function of package diagnosis does with notices.
type noticeFunc struct {
	name     string
	unnamed  []finding // its Notice literals without a Name
	setsName bool      // in an assignment
	calls    []string
}

// lastName returns "b" for the expressions b and a.b, and "" for all others.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

// noticesIn returns the notices that a literal creates: itself, or the elements of a slice.
func noticesIn(literal *ast.CompositeLit) (notices []*ast.CompositeLit) {
	if lastName(literal.Type) == "Notice" {
		return []*ast.CompositeLit{literal}
	}
	slice, isSlice := literal.Type.(*ast.ArrayType)
	for _, e := range literal.Elts {
		element, isLiteral := e.(*ast.CompositeLit)
		if isSlice && isLiteral && lastName(slice.Elt) == "Notice" {
			notices = append(notices, element)
		}
	}
	return notices
}

func noticeFuncOf(p parsed, decl *ast.FuncDecl) noticeFunc {
	f := noticeFunc{name: decl.Name.Name}
	isName := func(e ast.Expr) bool {
		field, isField := e.(*ast.KeyValueExpr)
		return lastName(e) == "Name" || isField && lastName(field.Key) == "Name"
	}
	ast.Inspect(decl, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.KeyValueExpr:
			return lastName(n.Key) != "WithoutKeys" // only another text for a notice
		case *ast.AssignStmt:
			f.setsName = f.setsName || slices.ContainsFunc(n.Lhs, isName)
		case *ast.CallExpr:
			f.calls = append(f.calls, lastName(n.Fun))
		case *ast.CompositeLit:
			for _, notice := range noticesIn(n) {
				if !slices.ContainsFunc(notice.Elts, isName) {
					f.unnamed = append(f.unnamed, p.at(notice, "a Notice without a Name, which pagers need to tell health problems apart"))
				}
			}
		}
		return true
	})
	return f
}

// checkNoticeNames returns the notices that get no Name from their literal, from their function, or from all of its callers.
func checkNoticeNames(files []parsed) (found []finding) {
	var all []noticeFunc
	for _, p := range files {
		for _, decl := range p.Decls {
			function, isFunction := decl.(*ast.FuncDecl)
			if isFunction {
				all = append(all, noticeFuncOf(p, function))
			}
		}
	}
	for _, f := range all {
		callers := slices.DeleteFunc(slices.Clone(all), func(c noticeFunc) bool { return !slices.Contains(c.calls, f.name) })
		leavesUnnamed := func(c noticeFunc) bool { return !c.setsName }
		isNamedByCallers := len(callers) > 0 && !slices.ContainsFunc(callers, leavesUnnamed)
		if !f.setsName && !isNamedByCallers {
			found = append(found, f.unnamed...)
		}
	}
	return found
}

// The files of Overview's list use notices only as lines of text.
func TestEachHealthNoticeHasAName(t *testing.T) {
	t.Parallel()
	var files []parsed
	for _, f := range goTree(t) {
		if f.folder() == "admin/internal/diagnosis" && !f.isTest() && !strings.HasPrefix(f.base(), "attention") {
			files = append(files, parse(t, f))
		}
	}
	report(t, checkNoticeNames(files))

	sample := file{"admin/internal/diagnosis/a.go", []byte(`package diagnosis
		func a(h *Health) { h.AddProblem("", b()); h.Problems = []Notice{{Hint: "x"}} }
		func b() Notice { return Notice{Hint: "y"} }`)}
	found := checkNoticeNames([]parsed{parse(t, sample)})
	if len(files) == 0 || len(found) != 2 {
		t.Errorf("checked %d files; a bad sample: got %v, want two findings", len(files), found)
	}
}
