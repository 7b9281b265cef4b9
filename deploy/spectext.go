package deploy

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// specText is a cluster.toml, split so that a change can leave the other lines and their comments alone.
type specText struct {
	tables []*textTable // the first one has the keys above all headers
	end    string       // comments after the last statement
}

// textTable is a header with its keys.
type textTable struct {
	id     string // the same for a table in all versions of the file
	path   string
	inList bool // the header has double brackets
	header statement
	keys   []statement
}

// statement is a header, or a key with its value.
type statement struct {
	key, value string // value is only that of a string
	above      string // comments and empty lines, and the indentation
	text       string
	rest       string // of the line
}

// editSpecText changes the text of a cluster.toml so that it describes s. It returns false if the text has a
// form that it can't change, such as inline tables.
func editSpecText(text []byte, s Spec) ([]byte, bool) {
	was, err := ParseSpec(text)
	if err != nil || was.oldNames != nil {
		return nil, false
	}
	if sameSpec(was, s) {
		return text, true
	}

	// The two generated forms differ only in what has changed, however the operator has spelled the rest.
	before, errBefore := was.Format()
	after, errAfter := s.Format()
	if errBefore != nil || errAfter != nil || safedecode.Settings.CheckTOML(after) != nil {
		return nil, false
	}
	file := splitSpecText(text)
	file.change(splitSpecText(before), splitSpecText(after))

	edited := file.bytes()
	is, err := ParseSpec(edited)
	return edited, err == nil && sameSpec(is, s)
}

// splitSpecText splits valid TOML.
func splitSpecText(text []byte) *specText {
	if !bytes.HasSuffix(text, []byte("\n")) {
		text = append(slices.Clip(text), '\n')
	}
	table := &textTable{}
	file := &specText{tables: []*textTable{table}}

	var parser unstable.Parser
	parser.Reset(text)
	done := 0
	for parser.NextExpression() {
		node := parser.Expression()
		start, end := extent(text, node)
		lineEnd := end + bytes.IndexByte(text[end:], '\n') + 1
		s := statement{key: dottedKey(node), above: string(text[done:start]), text: string(text[start:end]), rest: string(text[end:lineEnd])}
		done = lineEnd

		if node.Kind == unstable.KeyValue {
			s.value = string(node.Value().Data)
			table.keys = append(table.keys, s)
			continue
		}
		table = &textTable{path: s.key, inList: node.Kind == unstable.ArrayTable, header: s}
		file.tables = append(file.tables, table)
	}
	file.end = string(text[done:])
	file.identify()
	return file
}

// extent returns where a statement starts and ends. For a header, that is its line without the line break.
func extent(text []byte, node *unstable.Node) (start, end int) {
	if node.Kind == unstable.KeyValue {
		return int(node.Raw.Offset), int(node.Raw.Offset + node.Raw.Length)
	}
	key := int(node.Child().Raw.Offset)
	return bytes.LastIndexByte(text[:key], '\n') + 1, key + bytes.IndexByte(text[key:], '\n')
}

func dottedKey(node *unstable.Node) string {
	var parts []string
	for part := node.Key(); part.Next(); {
		parts = append(parts, string(part.Node().Data))
	}
	return strings.Join(parts, ".")
}

// identify sets the IDs of the tables. A table below an entry of a list, such as [node.settings], includes that entry's ID.
func (f *specText) identify() {
	var entry *textTable
	count := map[string]int{}
	for _, t := range f.tables {
		t.id = t.path
		isBelowEntry := entry != nil && strings.HasPrefix(t.path, entry.path+".")
		if isBelowEntry {
			t.id = entry.id + " " + t.path
		}
		if !t.inList {
			continue
		}

		values := map[string]any{}
		for _, s := range t.keys {
			values[s.key] = s.value
		}
		count[t.id]++
		t.id += " " + entryName(values, count[t.id])
		if !isBelowEntry {
			entry = t
		}
	}
}

func (f *specText) index(id string) int {
	return slices.IndexFunc(f.tables, func(t *textTable) bool { return t.id == id })
}

// change applies the differences between two other files.
func (f *specText) change(before, after *specText) {
	f.tables = slices.DeleteFunc(f.tables, func(t *textTable) bool { return before.index(t.id) >= 0 && after.index(t.id) < 0 })

	previous := 0 // position of the last table that both f and after have
	for _, t := range after.tables {
		was := &textTable{}
		if i := before.index(t.id); i >= 0 {
			was = before.tables[i]
		}
		if i := f.index(t.id); i >= 0 {
			f.tables[i].change(was, t)
			previous = i
			continue
		}

		added := &textTable{id: t.id, header: statement{above: "\n", text: t.header.text, rest: "\n"}}
		added.change(was, t)
		if added.keys != nil {
			previous++
			f.tables = slices.Insert(f.tables, previous, added)
		}
	}
}

func (t *textTable) index(key string) int {
	return slices.IndexFunc(t.keys, func(s statement) bool { return s.key == key })
}

// change applies the differences between two other tables.
func (t *textTable) change(before, after *textTable) {
	t.keys = slices.DeleteFunc(t.keys, func(s statement) bool { return before.index(s.key) >= 0 && after.index(s.key) < 0 })
	for _, s := range after.keys {
		if i := before.index(s.key); i >= 0 && before.keys[i].text == s.text {
			continue
		}
		if i := t.index(s.key); i >= 0 {
			t.keys[i].text = s.text
		} else {
			t.keys = append(t.keys, statement{key: s.key, text: s.text, rest: "\n"})
		}
	}
}

func (f *specText) bytes() []byte {
	var b bytes.Buffer
	for _, t := range f.tables {
		for _, s := range append([]statement{t.header}, t.keys...) {
			b.WriteString(s.above + s.text + s.rest)
		}
	}
	b.WriteString(f.end)
	return b.Bytes()
}
