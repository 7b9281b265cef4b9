package lint

import (
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"slices"
	"strings"
	"testing"
	"time"
)

// constantPackages are the directories whose constants readConstants finds. Their package names differ.
var constantPackages = []string{
	"admin/access", "admin/feed", "telemetry/history", "client", "deploy", "core/config", "core/httpapi", "core/link",
	"core/calendar/period",
	"core/lock", "core/replica", "core/replica/internal/store", "core/service", "core/wire", "core/contention",
	"telemetry/jobs/incidents", "internal/base/diskspace", "cmd/internal/runreport",
}

var timeUnits = map[string]time.Duration{
	"time.Millisecond": time.Millisecond, "time.Second": time.Second, "time.Minute": time.Minute, "time.Hour": time.Hour,
}

// constants evaluates the integer constants of the project from its source, so that they need not be
// exported.
type constants struct {
	t      *testing.T
	byName map[string]ast.Expr // such as "wire.MaxKey"
}

func readConstants(t *testing.T) constants {
	c := constants{t, map[string]ast.Expr{}}
	for _, f := range goTree(t) {
		if f.isTest() || !slices.Contains(constantPackages, f.folder()) {
			continue
		}
		p := parse(t, f)
		for _, declaration := range p.Decls {
			group, ok := declaration.(*ast.GenDecl)
			if !ok || group.Tok != token.CONST {
				continue
			}
			for _, spec := range group.Specs {
				spec := spec.(*ast.ValueSpec)
				for i, value := range spec.Values {
					c.byName[p.Name.Name+"."+spec.Names[i].Name] = value
				}
			}
		}
	}
	return c
}

// values evaluates expressions that are separated by commas.
func (c constants) values(expressions string) (list []int64) {
	for text := range strings.FieldsFuncSeq(expressions, func(r rune) bool { return r == ',' }) {
		e, err := parser.ParseExpr(text)
		if err != nil {
			c.t.Fatalf("%s: %v", text, err)
		}
		list = append(list, c.value("", e))
	}
	return list
}

// value evaluates an expression in a package. The value of a == b is that of both, or else -1.
func (c constants) value(pkg string, e ast.Expr) int64 {
	switch e := e.(type) {
	case *ast.BasicLit:
		n, _ := constant.Int64Val(constant.MakeFromLiteral(e.Value, e.Kind, 0))
		return n
	case *ast.ParenExpr:
		return c.value(pkg, e.X)
	case *ast.Ident:
		return c.named(pkg + "." + e.Name)
	case *ast.SelectorExpr:
		return c.named(qualifiedName(e))
	case *ast.BinaryExpr:
		return c.combine(c.value(pkg, e.X), e.Op, c.value(pkg, e.Y))
	}
	c.t.Fatalf("cannot evaluate a %T in package %s", e, pkg)
	return 0
}

func (c constants) named(name string) int64 {
	if unit, ok := timeUnits[name]; ok {
		return int64(unit)
	}
	if c.byName[name] == nil {
		c.t.Fatalf("no constant %s; if it was renamed, rename it in limitRows too", name)
	}
	pkg, _, _ := strings.Cut(name, ".")
	return c.value(pkg, c.byName[name])
}

func (c constants) combine(x int64, op token.Token, y int64) int64 {
	switch op {
	case token.ADD:
		return x + y
	case token.SUB:
		return x - y
	case token.MUL:
		return x * y
	case token.QUO:
		return x / y
	case token.SHL:
		return x << y
	case token.EQL:
		if x != y {
			return -1
		}
		return x
	}
	c.t.Fatalf("cannot evaluate the operator %s", op)
	return 0
}
