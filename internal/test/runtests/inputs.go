package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// These patterns match the functions of other modules that start a process, and those that read a file.
var (
	startsProcess = regexp.MustCompile(`^(os/exec\.(Command|Cmd)|(os|syscall|.*/unix)\.(StartProcess|ForkExec|Exec)$|(.*/)?go/(build|importer|packages)\.)`)
	readsFile     = regexp.MustCompile(`^(os|path/filepath|go/parser|\w+/template|crypto/tls)\.(Open|Read|Stat|Lstat|DirFS|Glob|Walk|Load|Parse(File|Dir|Glob))`)
)

// harmless are widely used functions that match those patterns, but read no file of the repository. A test fails if they change.
var harmless = []string{
	"internal/test/neutral.ignoredMask", // reads /proc
	"internal/test/released.extract",    // passes bytes to tar
}

// references maps each declaration, as "IMPORTPATH.NAME", to those that it mentions. Methods count as part of their type, and
// local scopes are ignored, so it may have more references than the program.
type references map[string][]string

// Each package has these additional entries in references.
const (
	onImport    = ".(import)" // what runs when the package is imported
	beforeTests = ".(setup)"  // what its test files run before the first test
	inTests     = ".(tests)"  // all that its test files mention
)

// hasHiddenInputs reports whether a package's tests can start a process, or read a file before the first test begins.
// Go's test cache sees neither kind of input.
func (refs references) hasHiddenInputs(dir string) bool {
	p := modulePrefix + dir
	return refs.reaches(foreign(startsProcess), p+onImport, p+beforeTests, p+inTests) ||
		refs.reaches(foreign(readsFile), p+onImport, p+beforeTests)
}

// foreign returns a test for the names of other modules that match a pattern.
func foreign(pattern *regexp.Regexp) func(name string) bool {
	return func(name string) bool { return !strings.HasPrefix(name, modulePrefix) && pattern.MatchString(name) }
}

// reaches reports whether one of the pending declarations leads to a target.
func (refs references) reaches(isTarget func(name string) bool, pending ...string) bool {
	seen := map[string]bool{}
	for len(pending) > 0 {
		name := pending[0]
		pending = pending[1:]
		if seen[name] {
			continue
		}
		seen[name] = true
		if isTarget(name) {
			return true
		}
		pending = append(pending, refs[name]...)
	}
	return false
}

// readReferences parses the main module, without its slow tests.
func readReferences(packages []goPackage) references {
	return referencesIn(packages, func(p goPackage) []string {
		if p.module != "." {
			return nil
		}
		return p.quickFiles
	})
}

// referencesIn parses the chosen files of each package.
func referencesIn(packages []goPackage, filesOf func(goPackage) []string) references {
	names := map[string]string{}
	for _, p := range packages {
		names[modulePrefix+p.dir] = p.name
	}
	refs := references{}
	for _, p := range packages {
		for _, name := range filesOf(p) {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				continue // the compiler reports it
			}
			refs.addFile(file, modulePrefix+p.dir, strings.HasSuffix(name, "_test.go"), names)
		}
	}
	for name, mentioned := range refs {
		slices.Sort(mentioned)
		refs[name] = slices.Compact(mentioned)
	}
	for _, name := range harmless {
		delete(refs, modulePrefix+name)
	}
	return refs
}

// addFile adds a file of the package pkg. names has the names of our packages, by import path.
func (refs references) addFile(file *ast.File, pkg string, isTest bool, names map[string]string) {
	setup := pkg + onImport
	if isTest {
		setup = pkg + beforeTests
	}
	scope := fileScope{".": {pkg}}
	for _, spec := range file.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		name := names[imported]
		if spec.Name != nil {
			name = spec.Name.Name
		} else if name == "" {
			name = path.Base(imported)
		}
		scope[name] = append(scope[name], imported)
		refs[setup] = append(refs[setup], imported+onImport)
	}
	add := func(name string, node ast.Node) { refs[name] = append(refs[name], scope.mentions(node)...) }
	if isTest {
		add(pkg+inTests, file)
	}

	ast.Inspect(file, func(node ast.Node) bool {
		switch d := node.(type) {
		case *ast.FuncDecl:
			switch {
			case d.Recv != nil:
				add(scope.mentions(d.Recv.List[0].Type)[0], d)
			case d.Name.Name == "init", d.Name.Name == "TestMain":
				add(setup, d)
			default:
				add(pkg+"."+d.Name.Name, d)
			}
			return false
		case *ast.TypeSpec:
			add(pkg+"."+d.Name.Name, d)
		case *ast.ValueSpec:
			for _, name := range d.Names {
				add(pkg+"."+name.Name, d)
			}
		case *ast.CallExpr: // in the value of a package's variable
			if !scope.runsNothing(d) {
				add(setup, d)
			}
		case *ast.FuncLit:
			return false
		}
		return true
	})
}

// fileScope has the import paths for which a name stands in one file. Those under "." need no qualifier.
type fileScope map[string][]string

// mentions returns the declarations that the identifiers in a node may refer to.
func (scope fileScope) mentions(node ast.Node) (names []string) {
	add := func(qualifier, name string) {
		for _, pkg := range scope[qualifier] {
			names = append(names, pkg+"."+name)
		}
	}
	ast.Inspect(node, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.SelectorExpr:
			if qualifier, ok := n.X.(*ast.Ident); ok {
				add(qualifier.Name, n.Sel.Name)
			}
			names = append(names, scope.mentions(n.X)...)
			return false
		case *ast.Ident:
			if n.Name != "_" {
				add(".", n.Name)
			}
		}
		return true
	})
	return names
}

// runsNothing reports whether a call is a conversion such as (*T)(nil), or only wraps a function as sync.OnceValue does.
func (scope fileScope) runsNothing(call *ast.CallExpr) bool {
	switch fun := ast.Unparen(call.Fun).(type) {
	case *ast.StarExpr:
		return true
	case *ast.SelectorExpr:
		qualifier, ok := fun.X.(*ast.Ident)
		return ok && slices.Contains(scope[qualifier.Name], "sync")
	}
	return false
}
