package lint

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// root is the project's root, relative to this package.
const root = "../../.."

// maxText is the maximum size of a checked file in bytes. Larger files are generated.
const maxText = 1 << 20

// file is one text file of the project.
type file struct {
	path string // relative to the root, with slashes
	text []byte
}

// finding is a place that breaks a rule, with an explanation.
type finding string

// report fails the test for each finding.
func report(t *testing.T, found []finding) {
	t.Helper()
	for _, f := range found {
		t.Error(f)
	}
}

// skipped are directories with generated or downloaded files.
var skipped = []string{".git", ".cluster", ".data", "bin", "build", "generated", "vendor", "node_modules", "target"}

// tree returns all text files of the project, including those of nested modules.
func tree(t *testing.T) []file {
	t.Helper()
	files, err := readTree()
	if err != nil {
		t.Fatal(err)
	}
	return slices.Clone(files)
}

// readTree reads the files once for all tests.
var readTree = sync.OnceValues(func() (files []file, err error) {
	err = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains(skipped, d.Name()) {
			return filepath.SkipDir
		}
		if !d.Type().IsRegular() || d.Name() == ".git" { // in a linked work tree, .git is a file
			return nil
		}
		if info, err := d.Info(); err != nil || info.Size() > maxText {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if bytes.IndexByte(text, 0) >= 0 {
			return nil
		}
		name, err := filepath.Rel(root, path)
		files = append(files, file{filepath.ToSlash(name), text})
		return err
	})
	return files, err
})

// goTree returns all Go files outside of testdata.
func goTree(t *testing.T) []file {
	return slices.DeleteFunc(tree(t), func(f file) bool {
		return !strings.HasSuffix(f.path, ".go") || f.in("testdata")
	})
}

// in reports whether the file is below a directory with this name.
func (f file) in(folder string) bool {
	return slices.Contains(strings.Split(f.folder(), "/"), folder)
}

func (f file) folder() string {
	i := strings.LastIndexByte(f.path, '/')
	if i < 0 {
		return "."
	}
	return f.path[:i]
}

func (f file) base() string { return f.path[strings.LastIndexByte(f.path, '/')+1:] }

func (f file) isTest() bool { return strings.HasSuffix(f.path, "_test.go") }

// parsed is a Go file with its syntax tree.
type parsed struct {
	file
	*ast.File
	fset *token.FileSet
}

func parse(t *testing.T, f file) parsed {
	t.Helper()
	fset := token.NewFileSet()
	syntax, err := parser.ParseFile(fset, f.path, f.text, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	return parsed{f, syntax, fset}
}

// at returns a finding at the position of a node.
func (p parsed) at(n ast.Node, text string) finding {
	pos := p.fset.Position(n.Pos())
	return finding(pos.String() + ": " + text)
}

// imports returns the import paths of the file.
func (p parsed) imports() []string {
	var paths []string
	for _, i := range p.Imports {
		paths = append(paths, strings.Trim(i.Path.Value, "`\""))
	}
	return paths
}

// calls returns where the file uses these functions of a package, called or not.
func (p parsed) calls(pkg string, names ...string) []*ast.SelectorExpr {
	local := ""
	for _, i := range p.Imports {
		if strings.Trim(i.Path.Value, "`\"") == pkg {
			local = pkg[strings.LastIndexByte(pkg, '/')+1:]
			if i.Name != nil {
				local = i.Name.Name
			}
		}
	}
	var found []*ast.SelectorExpr
	ast.Inspect(p.File, func(n ast.Node) bool {
		s, ok := n.(*ast.SelectorExpr)
		if !ok {
			return true
		}
		if x, ok := s.X.(*ast.Ident); ok && local != "" && x.Name == local && slices.Contains(names, s.Sel.Name) {
			found = append(found, s)
		}
		return true
	})
	return found
}
