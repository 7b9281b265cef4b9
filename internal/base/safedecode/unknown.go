package safedecode

import (
	"bytes"
	"reflect"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
)

// UnknownKey is a key or section for which a struct has no field.
type UnknownKey struct {
	Line int
	Name string // with its section, such as "client_tls.mod"
}

// StrictTOML is like TOML, and also returns the keys that v lacks. The fields of v need toml tags.
//
// The library's own strict mode copies the whole document for each unknown key, which takes gigabytes
// even within the limits.
func (l Limits) StrictTOML(data []byte, v any) ([]UnknownKey, error) {
	if err := l.TOML(data, v); err != nil {
		return nil, err
	}
	var p unstable.Parser
	p.Reset(data)
	f := keyFinder{data: data, line: 1}
	top := target{typ: reflect.TypeOf(v)}
	section := top
	for p.NextExpression() {
		if e := p.Expression(); e.Kind == unstable.KeyValue {
			f.value(section, e)
		} else {
			section = f.follow(top, e)
		}
	}
	return f.unknown, p.Error()
}

// target is what a part of a document is decoded into.
type target struct {
	typ  reflect.Type // nil if the keys below it are not checked
	path []string
}

// keyFinder collects unknown keys in the order of the document.
type keyFinder struct {
	data    []byte
	offset  int // of the last unknown key
	line    int // of offset
	unknown []UnknownKey
}

// value checks the keys in a value, or in a key with its value.
func (f *keyFinder) value(t target, n *unstable.Node) {
	if t.typ == nil {
		return
	}
	if n.Kind == unstable.KeyValue {
		f.value(f.follow(t, n), n.Value())
		return
	}
	for children := n.Children(); children.Next(); {
		f.value(t, children.Node())
	}
}

// follow returns the target of a node's key, and records the key if it is unknown.
func (f *keyFinder) follow(t target, n *unstable.Node) target {
	t.path = slices.Clone(t.path)
	known, offset := true, 0
	for parts := n.Key(); parts.Next(); {
		name := string(parts.Node().Data)
		offset = int(parts.Node().Raw.Offset)
		t.path = append(t.path, name)
		if t.typ != nil {
			t.typ, known = fieldType(t.typ, name)
		}
	}
	if !known {
		f.line += bytes.Count(f.data[f.offset:offset], []byte("\n"))
		f.offset = offset
		f.unknown = append(f.unknown, UnknownKey{f.line, strings.Join(t.path, ".")})
	}
	return t
}

// fieldType returns the type of the field for a key. Like the library, it ignores case. A map knows
// every key, and has no type to check further.
func fieldType(t reflect.Type, key string) (_ reflect.Type, known bool) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil, true
	}
	key = strings.ToLower(key)
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
		if name != "" && name == key {
			return field.Type, true
		}
	}
	for field := range t.Fields() { // the struct's own fields hide embedded ones
		if !field.Anonymous {
			continue
		}
		if inner, known := fieldType(field.Type, key); known {
			return inner, true
		}
	}
	return nil, false
}
