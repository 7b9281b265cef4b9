//go:build e2e

package compat

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
)

// Programs can use a type of an internal package if an exported name leads to it. A release then freezes that type
// with its package's path. Those that the last release has frozen stay.
func TestLintGoNewExportedNamesUseNoInternalTypes(t *testing.T) {
	t.Parallel()
	earlier := allWithTodaysPaths(internalUses(t, released.Source(t, released.Latest)))
	for _, use := range internalUses(t, root) {
		if !slices.Contains(earlier, use) {
			t.Errorf("%s, which a release would freeze: use a public or unnamed type, or don't export the name", use)
		}
	}
}

func TestEachKindOfInternalUseIsFound(t *testing.T) {
	t.Parallel()
	dir := sample(t, map[string]string{
		"internal/x/x.go": "package x\ntype T int\ntype Box[E any] struct{ Behind T }\ntype Sealed struct{ hidden T }",
		"core/lock/lock.go": `package lock
			import "` + module + `/internal/x"
			const Constant = x.T(1)
			var Variable = func() map[string][]*x.T { return nil }
			type Alias = x.T
			type Defined x.T
			type Generic[E x.T] struct{ Field *Generic[x.T] }
			type Struct struct { x.T; hidden x.T; inner; Nested struct{ Deep chan x.Box[int] } }
			type inner struct{ Promoted x.T }
			type Hooked struct{ sealed; box }
			type sealed = x.Sealed
			type box = x.Box[int]
			type Interface interface{ Method(x.T) }
			type unreachable struct{ Field x.T }
			func (*Struct) Method() (t [1]x.T) { return t }
			func (Struct) private(x.T) {}
			func Function(...x.T) {}`,
	})
	var want []string
	for _, name := range []string{
		"Alias", "Constant", "Function", "Generic", "Generic.Field", "Interface.Method", "Struct.Method",
		"Struct.T", "Variable", "inner.Promoted",
	} {
		want = append(want, "core/lock."+name+" uses internal/x.T")
	}
	want = append(want, "core/lock.Struct.Nested.Deep uses internal/x.Box", "internal/x.Box.Behind uses internal/x.T")
	want = append(want, "core/lock.Hooked.box uses internal/x.Box")
	slices.Sort(want)
	if got := internalUses(t, dir); !slices.Equal(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// internalUses returns a sorted line for each exported name of a module that uses a type of an internal package.
func internalUses(t *testing.T, dir string) []string {
	uses := walkFrom(exportedObjects(t, dir)).uses
	slices.Sort(uses)
	return slices.Compact(uses)
}

// exportedObjects returns the exported constants, variables, functions and types of a module's public packages.
func exportedObjects(t *testing.T, dir string) (objects []types.Object) {
	public := slices.DeleteFunc(importable(t, dir), isInternal)

	exportFiles := map[string]string{}
	list := execute(t, dir, "go", append([]string{"list", "-deps", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, public...)...)
	for line := range strings.Lines(list) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exportFiles[path] = file
	}
	open := func(path string) (io.ReadCloser, error) { return os.Open(exportFiles[path]) }
	packages := importer.ForCompiler(token.NewFileSet(), "gc", open)

	for _, path := range public {
		scope := must(packages.Import(path)).Scope()
		for _, name := range scope.Names() {
			if object := scope.Lookup(name); object.Exported() {
				objects = append(objects, object)
			}
		}
	}
	return objects
}

func isInternal(path string) bool { return strings.Contains(path+"/", "/internal/") }

func nameOf(object types.Object) string {
	return strings.TrimPrefix(object.Pkg().Path(), module+"/") + "." + object.Name()
}

// typeWalk follows all that a program can reach from exported names, also through internal types.
type typeWalk struct {
	declared map[*types.TypeName]bool // whose declaration was visited
	names    []string                 // of the exported fields and methods
	uses     []string
}

// walkFrom returns the finished walk from these objects.
func walkFrom(objects []types.Object) *typeWalk {
	w := &typeWalk{declared: map[*types.TypeName]bool{}}
	for _, object := range objects {
		w.visit(nameOf(object), object.Type())
	}
	return w
}

// visit follows a type that the name user has.
func (w *typeWalk) visit(user string, t types.Type) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		w.visitNamed(user, t)
	case *types.Map:
		w.visit(user, t.Key())
		w.visit(user, t.Elem())
	case interface{ Elem() types.Type }:
		w.visit(user, t.Elem())
	case *types.Signature:
		w.visitConstraints(user, t.TypeParams())
		for v := range t.Params().Variables() {
			w.visit(user, v.Type())
		}
		for v := range t.Results().Variables() {
			w.visit(user, v.Type())
		}
	case *types.Struct:
		for field := range t.Fields() {
			if field.Exported() {
				w.names = append(w.names, user+"."+field.Name())
			}
			isReachable := field.Exported() || field.Embedded() && hasExportedMembers(field.Type())
			if isReachable {
				w.visit(user+"."+field.Name(), field.Type())
			}
		}
	case *types.Interface:
		for embedded := range t.EmbeddedTypes() {
			w.visit(user, embedded)
		}
		for method := range t.ExplicitMethods() {
			w.visitMethod(user, method)
		}
	case *types.Union:
		for term := range t.Terms() {
			w.visit(user, term.Type())
		}
	}
}

// hasExportedMembers reports whether a struct gains an exported field or method by embedding t.
func hasExportedMembers(t types.Type) bool { return len(exportedMembers(t)) > 0 }

// exportedMembers returns the exported fields and methods of a type or a pointer to it, including the promoted ones.
func exportedMembers(t types.Type) (members []types.Object) {
	t = withoutPointer(t)
	receiver := t
	if !types.IsInterface(t) {
		receiver = types.NewPointer(t)
	}
	for method := range types.NewMethodSet(receiver).Methods() {
		members = append(members, method.Obj())
	}
	members = append(members, fieldsOf(t, map[*types.Struct]bool{})...)
	return slices.DeleteFunc(members, func(member types.Object) bool { return !member.Exported() })
}

// fieldsOf returns the fields of a struct, and of the structs that it embeds. seen ends cycles.
func fieldsOf(t types.Type, seen map[*types.Struct]bool) (fields []types.Object) {
	s, isStruct := withoutPointer(t).Underlying().(*types.Struct)
	if !isStruct || seen[s] {
		return nil
	}
	seen[s] = true
	for field := range s.Fields() {
		fields = append(fields, field)
		if field.Embedded() {
			fields = append(fields, fieldsOf(field.Type(), seen)...)
		}
	}
	return fields
}

func withoutPointer(t types.Type) types.Type {
	pointer, ok := types.Unalias(t).(*types.Pointer)
	if ok {
		return pointer.Elem()
	}
	return t
}

func (w *typeWalk) visitNamed(user string, t *types.Named) {
	for argument := range t.TypeArgs().Types() {
		w.visit(user, argument)
	}

	declaration := t.Obj()
	isOurs := declaration.Pkg() != nil && strings.HasPrefix(declaration.Pkg().Path(), module+"/")
	if !isOurs {
		return
	}
	name := nameOf(declaration)
	if isInternal(declaration.Pkg().Path()) {
		w.uses = append(w.uses, user+" uses "+name)
	}
	if w.declared[declaration] {
		return
	}

	w.declared[declaration] = true
	w.visitConstraints(name, t.TypeParams())
	w.visit(name, t.Origin().Underlying())
	for method := range t.Origin().Methods() {
		w.visitMethod(name, method)
	}
}

func (w *typeWalk) visitMethod(receiver string, method *types.Func) {
	if method.Exported() {
		w.names = append(w.names, receiver+"."+method.Name())
		w.visit(receiver+"."+method.Name(), method.Type())
	}
}

func (w *typeWalk) visitConstraints(user string, parameters *types.TypeParamList) {
	for parameter := range parameters.TypeParams() {
		w.visit(user, parameter.Constraint())
	}
}
