//go:build e2e

package manual

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

const (
	projectRoot = "../../"
	commandsDir = "cmd/ticketing/internal/"
)

// sourceMessage is a text that the program can print, with "…" for its variable parts.
type sourceMessage struct{ file, text string }

// sourceMessages returns the errors and logged problems of all packages in the program, all sentences of those that
// talk to the user, and the errors of the installers.
func sourceMessages(t *testing.T) (messages []sourceMessage) {
	const format = `{{if and .Module .Module.Main}}{{range .GoFiles}}{{$.ImportPath}}/{{.}} {{end}}{{end}}`
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", format, projectRoot+"cmd/ticketing")
	list.Env = append(list.Environ(), "GOOS=linux", "GOARCH=amd64")
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	for file := range strings.FieldsSeq(strings.ReplaceAll(string(out), "github.com/ticketing-io/ticketing/", "")) {
		tree, err := parser.ParseFile(token.NewFileSet(), projectRoot+file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range textsIn(tree, talksToUser.MatchString(file)) {
			messages = append(messages, sourceMessage{file, text})
		}
	}
	return append(messages, installerMessages(t)...)
}

var (
	talksToUser = regexp.MustCompile(`^(cmd/ticketing/internal/([a-z]+cmd|cli)/|client/|deploy/|core/config/|admin/(api|access)/|` +
		`internal/(bounded|report|schedule|period|clientfile|input|follow)/)`)
	// reportsProblem and describesFlag match the names of functions.
	reportsProblem = regexp.MustCompile(`^(New|Errorf|Warn|Error)$`)
	describesFlag  = regexp.MustCompile(`VarP?F?$|^MustCompile$`)

	verb     = regexp.MustCompile(`%[-+# 0-9.*\[\]]*[a-zA-Z]`)
	twoWords = regexp.MustCompile(`(^|[ …])[A-Za-z][a-z']+ [a-z]{2,}`)
	// noMessage matches a comment of a generated file, a command to run, the help of a flag, and a link of the console.
	noMessage     = regexp.MustCompile("^#|^(sudo )?ticketing [^:]*$|`[A-Z]+`|^Show ")
	installerCall = regexp.MustCompile(`\b(?:fail|refuse) "((?:[^"\\]|\\.)*)"`)
	shellVariable = regexp.MustCompile(`\$\(.*\)|\$\{[^}]*\}|\$\w+|\{\{.*?\}\}`)
)

// textsIn returns the texts below a node that report a problem, or all of them.
func textsIn(root ast.Node, all bool) (texts []string) {
	ast.Inspect(root, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.Field: // its tag
			return false
		case *ast.KeyValueExpr:
			key, isName := n.Key.(*ast.Ident)
			return !isName || key.Name != "Short" // the help of a command
		case *ast.CallExpr:
			function, isSelected := n.Fun.(*ast.SelectorExpr)
			if !isSelected || len(n.Args) == 0 {
				return true
			}
			if !all && reportsProblem.MatchString(function.Sel.Name) {
				texts = append(texts, textsIn(n.Args[0], true)...)
			}
			return !describesFlag.MatchString(function.Sel.Name)
		case *ast.BasicLit, *ast.BinaryExpr:
			text, operands := concatenation(node.(ast.Expr))
			if all {
				texts = append(texts, sentences(text)...)
			}
			for _, operand := range operands {
				texts = append(texts, textsIn(operand, all)...)
			}
			return false
		}
		return true
	})
	return texts
}

// concatenation returns the text of a sum of strings, with "…" for its other operands, and those operands.
func concatenation(e ast.Expr) (text string, operands []ast.Expr) {
	switch n := e.(type) {
	case *ast.BasicLit:
		text, _ = strconv.Unquote(n.Value) // a number gives ""
		return text, nil
	case *ast.BinaryExpr:
		if n.Op != token.ADD {
			return "…", []ast.Expr{n.X, n.Y}
		}
		left, inLeft := concatenation(n.X)
		right, inRight := concatenation(n.Y)
		return left + right, append(inLeft, inRight...)
	}
	return "…", []ast.Expr{e}
}

// sentences returns the lines of a format that have two words in a row, with "…" for its verbs.
func sentences(format string) (lines []string) {
	format = verb.ReplaceAllString(strings.ReplaceAll(format, "%%", "\x00"), "…")
	for line := range strings.Lines(strings.ReplaceAll(format, "\x00", "%")) {
		line = strings.Join(strings.Fields(line), " ")
		if twoWords.MatchString(line) && !noMessage.MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}

func installerMessages(t *testing.T) (messages []sourceMessage) {
	scripts, _ := filepath.Glob(projectRoot + "deploy/templates/*.sh.tmpl") // the pattern is valid
	for _, script := range scripts {
		source, err := os.ReadFile(script)
		if err != nil {
			t.Fatal(err)
		}
		for _, call := range installerCall.FindAllStringSubmatch(string(source), -1) {
			text := shellVariable.ReplaceAllString(strings.ReplaceAll(call[1], `\"`, `"`), "…")
			for _, line := range sentences(text) {
				messages = append(messages, sourceMessage{strings.TrimPrefix(script, projectRoot), line})
			}
		}
	}
	return messages
}

// sectionsBySource says which section of the commands' page is about a part of the source. The first match counts.
var sectionsBySource = []struct{ prefix, anchor string }{
	{commandsDir + "runcmd/", "run"}, {commandsDir + "cli/runflags/", "run"},
	{"internal/report/", "run"}, {"internal/schedule/", "run"}, {"internal/period/", "run"},
	{commandsDir + "crontabcmd/", "crontab"}, {commandsDir + "jobscmd/", "jobs"}, {commandsDir + "lockscmd/", "locks"},
	{commandsDir + "inspectcmd/", "status"}, {commandsDir + "toolscmd/bench/", "bench"},
	{commandsDir + "repaircmd/waive", "waive-grace-period"}, {commandsDir + "cli/snapshotfile/", "snapshot"},
	{commandsDir + "deploycmd/rollout/", "apply"}, {commandsDir + "deploycmd/", "generate"}, {commandsDir + "cli/bundles/", "generate"},
	{"deploy/templates/", "generate-installer"}, {"deploy/", "generate"},
	{commandsDir + "cli/lockcli/", "client-flags"}, {"client/", "client-flags"},
	{"internal/clientfile/", "client-flags"}, {"internal/follow/", "client-flags"},
	{commandsDir + "cli/admin", "admin-flags"}, {"admin/", "admin-flags"},
	{"core/config/", "check-config"}, {commandsDir + "cli/settings/", "check-config"},
	{commandsDir + "serve", "serve"}, {"core/", "serve"}, {"telemetry/", "serve"},
}

// sectionOf returns the address of the section about the command to which a source file belongs.
// Code that many commands share belongs to the whole page.
func (x *index) sectionOf(file string) string {
	anchor := ""
	for _, s := range sectionsBySource {
		if anchor == "" && strings.HasPrefix(file, s.prefix) {
			anchor = s.anchor
		}
	}

	// The file "locks_stop_watched.go" belongs to "locks stop", and "pause.go" among the jobs to "jobs pause".
	name := strings.Split(strings.TrimSuffix(path.Base(file), ".go"), "_")
	isCommand := strings.HasSuffix(path.Dir(file), "cmd") && anchor != "run"
	for ; isCommand && len(name) > 0; name = name[:len(name)-1] {
		own := strings.Join(name, "-")
		for _, href := range []string{commandsPage + "#" + own, commandsPage + "#" + anchor + "-" + own} {
			if x.byHref["./"+href] != nil {
				return href
			}
		}
	}
	return strings.TrimSuffix(commandsPage+"#"+anchor, "#")
}
