package main

import (
	"bytes"
	"fmt"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
)

// owner names the slow suites that test a folder from outside, by their subjects.
type owner struct {
	folder string
	suites []string
	// library limits the tests that all libraries share to one language.
	library string
}

func (o owner) has(file string) bool { return strings.HasPrefix(file+"/", o.folder+"/") }

const (
	browserSuite  = "web/browser"
	mistakesSuite = "internal/test/mistakes"
	casesSuite    = "internal/test/librarytest"
	jobsSuite     = commands + "runcmd"
	serveSuite    = commands + "servecmd"
	deploySuite   = commands + "deploycmd"
)

// owners is what "make check" runs for a changed file, besides the nearest folder above it that has slow tests itself.
// If several entries match a file, the first one counts.
var owners = []owner{
	{folder: "admin/notify"},
	{folder: "admin", suites: []string{browserSuite}},
	{folder: "client/fence", suites: []string{"client/fence/fencetest", casesSuite}, library: "go"},
	{folder: "client", suites: []string{casesSuite}, library: "go"},
	{folder: "clients/fence-sql", suites: []string{"client/fence/fencetest", casesSuite}},
	{folder: "clients/java", suites: []string{casesSuite}, library: "java"},
	{folder: "clients/node/recipes", suites: []string{recipeSuite}, library: "node"},
	{folder: "clients/node", suites: []string{"internal/test/nodetest", casesSuite}, library: "node"},
	{folder: "clients/python/recipes", suites: []string{recipeSuite}, library: "python"},
	{folder: "clients/python", suites: []string{"internal/test/pythontest", casesSuite}, library: "python"},
	{folder: "clients/rust", suites: []string{casesSuite}, library: "rust"},
	{folder: "clients", suites: []string{casesSuite}},
	{folder: "cmd/internal/runreport", suites: []string{jobsSuite}},
	{folder: "cmd/internal", suites: []string{serveSuite}},
	{folder: "core/calendar", suites: []string{"core/calendar/schedule"}},
	{folder: "core/lock", suites: []string{simulationsName}},
	{folder: "core/coretest", suites: []string{simulationsName}},
	{folder: "core/service", suites: []string{simulationsName, serveSuite}},
	{folder: "core/replica", suites: []string{simulationsName, mistakesSuite}},
	{folder: "core", suites: []string{serveSuite}},
	{folder: "deploy/appliance"},
	{folder: "deploy/checks"},
	{folder: "deploy/machine", suites: []string{"deploy/appliance"}},
	{folder: "deploy/packaging"},
	{folder: "deploy", suites: []string{deploySuite, "deploy/checks"}},
	{folder: "docs/examples", suites: []string{"internal/test/pythontest"}},
	{folder: "docs/libraries/schedulers.md", suites: []string{recipeSuite}},
	{folder: "docs/libraries", suites: []string{casesSuite, "internal/test/pythontest", "internal/test/nodetest"}},
	{folder: "docs/start", suites: []string{"cmd/ticketing"}},
	{folder: "go.mod", suites: []string{simulationsName, serveSuite}},
	{folder: "README.md", suites: []string{"cmd/ticketing"}},
	{folder: "internal/clientlib", suites: []string{jobsSuite, casesSuite}, library: "go"},
	{folder: "internal/test"},
	{folder: "internal", suites: []string{serveSuite}},
	{folder: "telemetry/metrics", suites: []string{"dashboards"}},
	{folder: "telemetry", suites: []string{"internal/test/causes"}},
	{folder: "web", suites: []string{browserSuite}},
}

// linted says which files each language's linters read. The house rules always run.
var linted = map[string]*regexp.Regexp{
	"go":         regexp.MustCompile(`\.go$|go\.(mod|sum)$|^(README|docs/.*)\.md$`),
	"java":       regexp.MustCompile(`^clients/java/`),
	"javascript": regexp.MustCompile(`^(web|clients/node|dashboards/display)/|^admin/api/openapi\.yaml$`),
	"python":     regexp.MustCompile(`^clients/python/|^docs/examples/.*\.py$`),
	"rust":       regexp.MustCompile(`^clients/rust/`),
	"shell":      regexp.MustCompile(`\.sh$|^deploy/|(^|/)[^./]+$`), // scripts may have no extension
	"workflows":  regexp.MustCompile(`^\.github/`),
}

// affectedSuites returns what "make check" runs for these changed files. Of a slow suite, it has the main paths
// and the tests in changed files.
func affectedSuites(all []suite, packages []goPackage, files []string) []suite {
	names := []string{lintPart + ":rules"}
	for _, dir := range affectedPackages(packages, files) {
		if dir != lintDir { // its quick tests are the house rules
			names = append(names, quickPart+":"+dir)
		}
	}
	var changedTests []string
	for _, file := range files {
		names = append(names, namesFor(all, file)...)
		if strings.HasSuffix(file, "_test.go") {
			tests, _ := testsIn(file) // a deleted file has none
			changedTests = append(changedTests, tests...)
		}
	}

	var selected []suite
	for _, s := range withNames(all, names) {
		if testsAllLibraries(s.dir) {
			s.env = slices.Concat(s.env, languagesEnv(all, files))
		}
		s = s.mainPaths(changedTests)
		if len(s.subjects) > 0 {
			selected = append(selected, s)
		}
	}
	return selected
}

// namesFor returns the names of the suites that a changed file selects. Some of them may not exist.
func namesFor(all []suite, file string) (names []string) {
	for language, pattern := range linted {
		if pattern.MatchString(file) {
			names = append(names, lintPart+":"+language)
		}
	}
	if path.Ext(file) == ".go" {
		names = append(names, racePart+":"+path.Dir(file))
	}
	for _, subject := range ownerOf(all, file).suites {
		for _, part := range slowParts {
			names = append(names, part+":"+subject)
		}
	}
	return names
}

func testsAllLibraries(dir string) bool { return dir == casesSuite || dir == recipeSuite }

// languagesEnv returns the variable that limits the tests of all libraries to the changed ones. It returns nil if a
// change concerns all of them.
func languagesEnv(all []suite, files []string) []string {
	var libraries []string
	for _, file := range files {
		o := ownerOf(all, file)
		if !slices.ContainsFunc(o.suites, testsAllLibraries) {
			continue
		}
		if o.library == "" {
			return nil
		}
		libraries = append(libraries, o.library)
	}
	slices.Sort(libraries)
	return []string{"LANGUAGES=" + strings.Join(slices.Compact(libraries), ",")}
}

// ownerOf returns the slow suites that a change to a file can affect most directly.
func ownerOf(all []suite, file string) (o owner) {
	if path.Base(file) == designNote {
		return o
	}
	dir := path.Dir(file)
	if strings.HasSuffix(file, "_test.go") { // no other package can use it
		return owner{suites: []string{dir}}
	}
	for dir != "." && !hasSlowSuite(all, dir) {
		dir = path.Dir(dir)
	}
	i := slices.IndexFunc(owners, func(o owner) bool { return o.has(file) })
	if i >= 0 {
		o = owners[i]
	}
	o.suites = slices.Concat(o.suites, []string{dir})
	return o
}

func hasSlowSuite(all []suite, subject string) bool {
	return slices.ContainsFunc(inParts(all, slowParts...), func(s suite) bool { return s.subjects[0] == subject })
}

// changedFiles returns the files that were changed, added or deleted since this branch left base, whether they are
// committed or not. The default for base is the upstream branch, or HEAD if the branch has none.
func changedFiles(base string) (files []string, usedBase string, err error) {
	if base == "" {
		base, err = git("rev-parse", "--abbrev-ref", "@{upstream}")
		if err != nil {
			base = "HEAD"
		}
	}
	tracked, err := git("diff", "-z", "--name-only", "--no-renames", "--merge-base", "--end-of-options", base, "--")
	if err != nil {
		return nil, "", err
	}
	untracked, err := git("ls-files", "-z", "--others", "--exclude-standard")
	isSeparator := func(r rune) bool { return r == 0 }
	return strings.FieldsFunc(tracked+untracked, isSeparator), base, err
}

func git(args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.Command("git", args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSuffix(string(out), "\n"), nil
}
