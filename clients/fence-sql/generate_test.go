package fencesql

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the libraries' constants")

const (
	root   = "../.."
	notice = "Code generated from clients/fence-sql. DO NOT EDIT."
)

// databases are the names of the source files, as Go spells them at the start of an unexported name.
var databases = []string{"postgreSQL", "mySQL", "sqlite"}

// released are the statements that the Go library exports.
var released = map[string]string{
	"postgreSQLTable": "PostgreSQLTable", "mySQLTable": "MySQLTable", "sqliteTable": "SQLiteTable",
}

var (
	block     = regexp.MustCompile(`^-- (\w+): (.+\n(?:-- .+\n)*)((?s).+);$`)
	parameter = regexp.MustCompile(`\{\w+\}`)
	body      = regexp.MustCompile(`(?s)\$\$.*\$\$`)
	remark    = regexp.MustCompile(`(?m)^ +-- .*\n`)
)

type statement struct {
	database, name string
	comment        []string
	text           string
}

func readStatements(t *testing.T) (all []statement) {
	for _, database := range databases {
		file := strings.ToLower(database) + ".sql"
		for text := range strings.SplitSeq(strings.TrimSpace(read(t, file)), "\n\n") {
			parts := block.FindStringSubmatch(text)
			if parts == nil {
				t.Fatalf("%s: want \"-- name: comment\", a statement and a semicolon:\n%s", file, text)
			}
			s := statement{database, parts[1], strings.Split(strings.TrimSpace(parts[2]), "\n-- "), parts[3]}
			s.text = body.ReplaceAllStringFunc(s.text, plainString)
			for _, earlier := range all {
				s.text = strings.ReplaceAll(s.text, "<"+earlier.name+">", earlier.text)
			}
			if strings.ContainsAny(s.text, "%?$\\\"`") {
				t.Fatalf("%s: %s has a character that is special in a driver or a string", file, s.name)
			}
			names := parameter.FindAllString(s.text, -1)
			if len(slices.Compact(slices.Sorted(slices.Values(names)))) != len(names) {
				t.Fatalf("%s: %s uses a parameter twice", file, s.name)
			}
			if len(names) > 0 {
				s.comment = append(s.comment, "Parameters: "+strings.Join(names, ", ")+".")
			}
			all = append(all, s)
		}
	}
	return all
}

// plainString turns the body of a DO block into an ordinary string without comments, because some drivers rewrite $$.
func plainString(dollarQuoted string) string {
	code := remark.ReplaceAllString(strings.Trim(dollarQuoted, "$"), "")
	return "'" + strings.ReplaceAll(code, "'", "''") + "'"
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// with returns the statement with the same placeholder for each parameter.
func (s statement) with(placeholder string) string {
	return parameter.ReplaceAllLiteralString(s.text, placeholder)
}

// native returns the statement with the database's own placeholders.
func (s statement) native() string {
	if s.database != "postgreSQL" {
		return s.with("?")
	}
	count := 0
	return parameter.ReplaceAllStringFunc(s.text, func(string) string {
		count++
		return fmt.Sprint("$", count)
	})
}

func (s statement) upperName() string { return strings.ToUpper(s.database + "_" + s.name) }

func (s statement) goName() string {
	name := s.database
	for word := range strings.SplitSeq(s.name, "_") {
		name += strings.ToUpper(word[:1]) + word[1:]
	}
	if exported, ok := released[name]; ok {
		return exported
	}
	return name
}

// library says how to write the constants of one language.
type library struct {
	path, head, tail string
	comment          string // begins a line of a comment
	constant         func(statement) string
}

var libraries = []library{{
	path: "client/fence/sql.go", head: "// " + notice + "\n\npackage fence\n", comment: "// ",
	constant: func(s statement) string { return fmt.Sprintf("const %s = `%s`", s.goName(), s.native()) },
}, {
	path: "clients/rust/src/fence/sql.rs", comment: "// ",
	head: "// " + notice + "\n\n#![allow(dead_code)] // no library uses every statement\n",
	constant: func(s statement) string {
		return fmt.Sprintf("pub(super) const %s: &str = \"\\\n%s\";", s.upperName(), s.native())
	},
}, {
	path: "clients/node/src/fence/sql.ts", head: "// " + notice + "\n", comment: "// ",
	constant: func(s statement) string {
		return fmt.Sprintf("export const %s = `\\\n%s`;", s.upperName(), s.native())
	},
}, {
	path: "clients/python/src/ticketing_locks/fence/_sql.py", head: `"""` + notice + `"""` + "\n", comment: "# ",
	constant: func(s statement) string {
		return fmt.Sprintf(`%s = """\`+"\n"+`%s"""`, s.upperName(), s.with("%s"))
	},
}, {
	path: "clients/java/src/main/java/io/ticketing/fence/Sql.java", comment: "    // ", tail: "}\n",
	head: "// " + notice + "\n\npackage io.ticketing.fence;\n\nfinal class Sql {\n    private Sql() {\n    }\n",
	constant: func(s statement) string {
		text := strings.ReplaceAll("\n"+s.with("?"), "\n", "\n    ")
		return fmt.Sprintf(`    static final String %s = """%s""";`, s.upperName(), text)
	},
}}

func (l library) render(statements []statement) string {
	var file strings.Builder
	file.WriteString(l.head)
	for _, s := range statements {
		file.WriteString("\n")
		for _, line := range s.comment {
			file.WriteString(l.comment + line + "\n")
		}
		file.WriteString(l.constant(s) + "\n")
	}
	return file.String() + l.tail
}

func TestLibrariesHaveCurrentStatements(t *testing.T) {
	statements := readStatements(t)
	for _, l := range libraries {
		path, want := filepath.Join(root, l.path), l.render(statements)
		if *update {
			if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if read(t, path) != want {
			t.Errorf("%s is outdated: run go test ./clients/fence-sql -update", l.path)
		}
	}
}

// Programs in other languages copy the statements from the guide.
func TestGuideHasCurrentStatements(t *testing.T) {
	guide := read(t, filepath.Join(root, "docs/libraries/fencing.md"))
	shown := []string{"POSTGRESQL_TABLE", "POSTGRESQL_ONCE", "MYSQL_TABLE", "MYSQL_ONCE", "MYSQL_RESULT"}
	statements := readStatements(t)
	for _, name := range shown {
		i := slices.IndexFunc(statements, func(s statement) bool { return s.upperName() == name })
		if want := statements[i].native(); !strings.Contains(guide, "```sql\n"+want+"\n```") {
			t.Errorf("docs/libraries/fencing.md does not contain\n%s", want)
		}
	}
}
