package deploy

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	referencePage = "../docs/reference/cluster-toml.md"
	// referenceStart is the heading from which on the page is generated.
	referenceStart = "\n## Options for the whole cluster\n"
)

// fieldComments returns the comments above the fields of Spec and its tables, by names such as "Node.Hosts".
func fieldComments(t *testing.T) map[string]string {
	comments := map[string]string{}
	collect := func(node ast.Node) bool {
		declared, ok := node.(*ast.TypeSpec)
		if !ok {
			return true
		}
		if table, ok := declared.Type.(*ast.StructType); ok {
			for _, field := range table.Fields.List {
				for _, name := range field.Names {
					comments[declared.Name.Name+"."+name.Name] = strings.Join(strings.Fields(field.Doc.Text()), " ")
				}
			}
		}
		return false
	}
	for _, name := range []string{"spec.go", "console.go", "outbound.go"} {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, collect)
	}
	return comments
}

// valueTypes are the words for the types of keys.
var valueTypes = map[string]string{
	"string": "string", "int": "integer", "bool": "boolean", "[]string": "list of strings",
}

// describeTable returns the list of a table's keys, and then a section for each table in it. path is empty, or ends
// with a dot.
func describeTable(t *testing.T, comments map[string]string, table reflect.Type, path string) string {
	var keys, sections strings.Builder
	for field := range table.Fields() {
		key, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
		if key == "" {
			continue
		}
		says, ok := strings.CutPrefix(comments[table.Name()+"."+field.Name], field.Name+" ")
		if !ok {
			t.Fatalf("%s.%s needs a comment that starts with its name", table.Name(), field.Name)
		}

		value := field.Type
		if value.Kind() == reflect.Pointer {
			value = value.Elem()
		}
		if words := valueTypes[value.String()]; words != "" {
			says = regexp.MustCompile(`^(is|are) `).ReplaceAllString(says, "")
			fmt.Fprintf(&keys, "- **`%s`** (%s): %s%s\n", key, words, strings.ToUpper(says[:1]), says[1:])
			continue
		}

		header, subject := "["+path+key+"]", "This table"
		if value.Kind() == reflect.Slice {
			header, subject, value = "["+header+"]", "Each of these tables", value.Elem()
		}
		fmt.Fprintf(&sections, "\n## `%s`\n\n%s %s\n", header, subject, says)
		if value.Kind() != reflect.Map {
			sections.WriteString("\n" + describeTable(t, comments, value, path+key+"."))
		}
	}
	return keys.String() + sections.String()
}

func readReference(t *testing.T) string {
	data, err := os.ReadFile(referencePage)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestSpecReferenceIsCurrent(t *testing.T) {
	page := readReference(t)
	introduction, _, _ := strings.Cut(page, referenceStart)
	want := introduction + referenceStart + "\nPut these options at the top of the file, above all tables.\n\n" +
		describeTable(t, fieldComments(t), reflect.TypeFor[Spec](), "")
	if *update {
		if err := os.WriteFile(referencePage, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if page != want {
		t.Errorf("%s differs (go test -update updates it):\n%s", referencePage, hunks(page, want, 3))
	}
}

func TestSpecReferenceHasTheValuesOfTheCode(t *testing.T) {
	comments := fieldComments(t)
	for field, values := range map[string][]any{
		"Spec.Target":          {TargetSystemd, TargetDeb, TargetAppliance, TargetCompose, TargetKubernetes},
		"Spec.CertificateDays": {maxCertificateDays, defaultCertificateDays},
		"Spec.Nodes":           {maxNodes},
		"ClientTLS.Mode":       {TLSGenerated, TLSOwn, TLSOff},
		"Node.ClientPort":      {wire.DefaultPort},
		"Node.RaftPort":        {config.DefaultClusterPort},
		"Node.AdminPort":       {config.DefaultAdminPort},
		"Node.DataDir":         {defaultDataDir},
	} {
		for _, value := range values {
			if !strings.Contains(comments[field], fmt.Sprint(value)) {
				t.Errorf("the comment of %s doesn't mention %v", field, value)
			}
		}
	}
}

func TestSpecReferenceHasAValidExample(t *testing.T) {
	_, example, _ := strings.Cut(readReference(t), "```toml\n")
	example, _, _ = strings.Cut(example, "```")
	s, err := ParseSpec([]byte(example))
	if err == nil {
		_, err = s.CheckNew()
	}
	if err != nil {
		t.Error(err)
	}
}
