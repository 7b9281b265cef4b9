package notices

import (
	"bytes"
	"debug/buildinfo"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The names of files with a license, and of those that must accompany one.
var (
	licenseName = regexp.MustCompile(`(?i)^((un)?licen[cs]e|copying)([._-][^/]*)?$`)
	noticeName  = regexp.MustCompile(`(?i)^(notices?|patents|copyright)([._-][^/]*)?$`)
)

// standardLibrary returns Go's runtime and standard library.
func standardLibrary(root, version string) (work, error) {
	dir, err := goOutput(root, "env", "GOROOT")
	if err != nil {
		return work{}, err
	}
	_, err = os.Stat(filepath.Join(dir, "LICENSE"))
	if err != nil {
		// Linux distributions move the license out of GOROOT. The Go project's modules have the same files.
		dir, err = goOutput(root, "list", "-m", "-f", "{{.Dir}}", "golang.org/x/sys")
	}
	return work{name: "Go " + strings.TrimPrefix(version, "go"), source: "https://go.dev/dl/", dir: dir, files: []string{"LICENSE", "PATENTS"}}, err
}

// linkedModules returns the modules that are in any of the builds, sorted by name.
func linkedModules(root string, builds []*buildinfo.BuildInfo) ([]work, error) {
	linked := map[string]string{} // from PATH@VERSION to PATH
	for _, build := range builds {
		for _, module := range build.Deps {
			linked[module.Path+"@"+module.Version] = module.Path
		}
	}
	dirs, err := moduleDirs(root, slices.Collect(maps.Values(linked)))
	if err != nil {
		return nil, err
	}

	var works []work
	for _, name := range slices.Sorted(maps.Keys(linked)) {
		dir := dirs[name]
		if dir == "" {
			return nil, fmt.Errorf("find the source of the linked module %s: build the program again", name)
		}
		files, err := legalFiles(dir)
		if err != nil {
			return nil, err
		}
		hasLicense := slices.ContainsFunc(files, licenseName.MatchString) // only in its top directory
		if !hasLicense {
			return nil, fmt.Errorf("the linked module %s has no license file in %s: use a version with a license, or remove the module", name, dir)
		}
		works = append(works, work{name: name, source: "https://pkg.go.dev/" + name, dir: dir, files: files})
	}
	return works, nil
}

// moduleDirs returns the directories of modules that the main module requires, by PATH@VERSION.
func moduleDirs(root string, paths []string) (map[string]string, error) {
	args := append([]string{"list", "-m", "-f", "{{.Path}}@{{.Version}} {{.Dir}}"}, paths...)
	out, err := goOutput(root, args...)
	if err != nil {
		return nil, err
	}
	dirs := map[string]string{}
	for line := range strings.SplitSeq(out, "\n") {
		name, dir, _ := strings.Cut(line, " ")
		dirs[name] = dir
	}
	return dirs, nil
}

// legalFiles returns the licenses and notices of a module. Subdirectories have those of code that it has copied.
func legalFiles(dir string) (files []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := entry.Name()
		if name == "testdata" {
			return fs.SkipDir
		}
		hasLegalName := licenseName.MatchString(name) || noticeName.MatchString(name)
		isText := !entry.IsDir() && path.Ext(name) != ".go"
		if hasLegalName && isText {
			files = append(files, file)
		}
		return nil
	})
	return files, err
}

// goOutput runs the go command in a directory, and returns its output.
func goOutput(dir string, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.Command("go", args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w: %s", args[0], err, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}
