package safedecode

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

func TestRefusalNeedsNoMemory(t *testing.T) {
	const size, maxBytes = 1 << 20, 64 << 10
	var v any
	for _, c := range safedecodetest.TOML(size) {
		safedecodetest.Refused(t, c, maxBytes, func(text []byte) error { return Settings.TOML(text, &v) })
	}
	for _, c := range append(safedecodetest.JSON(size),
		safedecodetest.Case{Name: "only braces", Text: strings.Repeat("{", size), Error: safedecodetest.Deep},
		safedecodetest.Case{Name: "a long key", Text: `{"` + strings.Repeat("a", size) + `":1}`, Error: safedecodetest.LongKey},
		safedecodetest.Case{Name: "many keys", Text: "{" + strings.Repeat(`"":1,`, size) + `"":1}`, Error: safedecodetest.ManyKeys},
		safedecodetest.Case{Name: "a long list", Text: "[" + strings.Repeat("1,", size) + "1]", Error: safedecodetest.ManyEntries},
	) {
		for _, l := range []Limits{Settings, Records} {
			safedecodetest.Refused(t, c, maxBytes, func(text []byte) error { return l.JSON(text, &v) })
			safedecodetest.Refused(t, c, maxBytes, func(text []byte) error { return l.StrictJSON(text, &v) })
		}
	}
	if v != nil {
		t.Errorf("a refused document was decoded: %.80v", v)
	}
}

func TestErrorNamesTheLineAndNoContent(t *testing.T) {
	text := "a = '''\n\n'''\n" + strings.Repeat("secret.", 40) + "a = 1"
	err := Settings.TOML([]byte(text), new(any))
	if err == nil || err.Error() != "line 4: "+safedecodetest.Deep {
		t.Errorf("got %v", err)
	}
}

func TestReadJSON(t *testing.T) {
	var got []int
	open := io.MultiReader(strings.NewReader("[1,2]"), iotest.ErrReader(errors.New("read past the value")))
	if err := Records.ReadJSON(open, 100, &got); err != nil || !slices.Equal(got, []int{1, 2}) {
		t.Errorf("a stream that stays open: got %v, %v", got, err)
	}
	if err := Records.ReadJSON(strings.NewReader("[1,2]"), 5, &got); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	if err := Records.ReadJSON(strings.NewReader("[1,2]"), 4, &got); err == nil || err.Error() != "too large: the limit is 4 bytes" {
		t.Errorf("past the limit: got %v", err)
	}
	if err := Records.ReadJSON(strings.NewReader("[1,"), 100, &got); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("cut off: got %v", err)
	}
}

// size is the smallest Limits for a document, according to a decoder's own parser.
type size Limits

func (s *size) reach(at place) {
	s.Depth, s.KeyBytes = max(s.Depth, at.depth), max(s.KeyBytes, at.keyBytes)
}

func (s *size) key(at place, length int) place {
	s.Keys++
	at = place{at.depth + 1, at.keyBytes + length}
	s.reach(at)
	return at
}

func (s *size) entry(at place, isContainer bool) place {
	s.Entries++
	if isContainer {
		s.Keys++
	}
	at.depth++
	s.reach(at)
	return at
}

func (s *size) tomlKey(at place, n *unstable.Node) place {
	for parts := n.Key(); parts.Next(); {
		at = s.key(at, int(parts.Node().Raw.Length))
	}
	return at
}

func (s *size) tomlValue(at place, n *unstable.Node) {
	if n.Kind == unstable.KeyValue {
		s.tomlValue(s.tomlKey(at, n), n.Value())
		return
	}
	for children := n.Children(); children.Next(); {
		child, inner := children.Node(), at
		if n.Kind == unstable.Array {
			inner = s.entry(at, child.Kind == unstable.Array || child.Kind == unstable.InlineTable)
		}
		s.tomlValue(inner, child)
	}
}

// tomlSize measures the expressions before the first syntax error.
func tomlSize(data []byte) (s size, valid bool) {
	var p unstable.Parser
	var section place
	for p.Reset(data); p.NextExpression(); {
		switch e := p.Expression(); e.Kind {
		case unstable.Table:
			section = s.tomlKey(place{}, e)
		case unstable.ArrayTable:
			section = s.entry(s.tomlKey(place{}, e), false)
		default:
			s.tomlValue(section, e)
		}
	}
	return s, p.Error() == nil
}

// jsonValue measures the rest of the value that starts with a token. The document must be valid.
func (s *size) jsonValue(at place, first json.Token, d *json.Decoder, data []byte) {
	if _, ok := first.(json.Delim); !ok {
		return
	}
	for d.More() {
		start := d.InputOffset()
		token, _ := d.Token()
		if first == json.Delim('[') {
			_, isContainer := token.(json.Delim)
			s.jsonValue(s.entry(at, isContainer), token, d, data)
			continue
		}
		inner := s.key(at, len(bytes.TrimLeft(data[start:d.InputOffset()], ", \t\r\n")))
		token, _ = d.Token()
		s.jsonValue(inner, token, d, data)
	}
	_, _ = d.Token()
}

// checkExact checks that each limit refuses a document if it is one too low, and that a valid document
// passes at the limits.
func checkExact(t *testing.T, s size, valid bool, check func(Limits) error) {
	t.Helper()
	if err := check(Limits(s)); valid && err != nil {
		t.Errorf("refused within %+v: %v", s, err)
	}
	for i := range reflect.TypeFor[Limits]().NumField() {
		lower := Limits(s)
		field := reflect.ValueOf(&lower).Elem().Field(i)
		field.SetInt(field.Int() - 1)
		if field.Int() >= 0 && check(lower) == nil {
			t.Errorf("accepted within %+v, but it needs %+v", lower, s)
		}
	}
}

func FuzzTOML(f *testing.F) {
	for _, seed := range []string{
		"a = 1.5 # [[{{ a.b\n[b.'c.d'] # \"\ne . \"f\\\"\" = [1, [2.0, {g.h = 1979-05-27 07:32:00.5Z}], ]\n",
		"[[a]]\nb = 1\n[[ a.c ]]\r\n[d]\ne = []\nf = {}",
		"a = \"\"\"\n[b]\\\"\"\"\"\"\"\nc = '''[[''''\nd = 'e\\'\nf = ['', \"\", \"\\\\\", [1]]",
		"a = [\n 1, # ]\n [\n 2\n ]\n]\nb = {\n c = 1, # }\n d = {e = 2},\n}\n1.2 = 3",
		"a.b.c = 1\nd = \"open\n[e.f.g.h]",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s, valid := tomlSize(data)
		checkExact(t, s, valid, func(l Limits) error { return l.CheckTOML(data) })
	})
}

func FuzzJSON(f *testing.F) {
	for _, seed := range []string{`{"a": [{"b": 1.5e3}, [], null], "c\"[": "\\", "d": {}}`, `[[["{'#"], -1], {"":{"":[true]}}]`, `"a"`, `{{"`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var s size
		valid := json.Valid(data)
		if valid {
			d := json.NewDecoder(bytes.NewReader(data))
			d.UseNumber()
			first, _ := d.Token()
			s.jsonValue(place{}, first, d, data)
		}
		checkExact(t, s, valid, func(l Limits) error { return l.checkJSON(data) })
	})
}

type (
	form struct {
		base
		Table *item `toml:"t"`
	}
	base struct {
		Table int            `toml:"t"` // hidden
		List  []item         `toml:"l,omitempty"`
		Free  map[string]any `toml:"m"`
	}
	item struct {
		Name string `toml:"n"`
	}
)

func TestUnknownKeysHaveTheirSection(t *testing.T) {
	got, err := Settings.StrictTOML([]byte("l = [{n = ''},\n{x = 1}]\n[t]\nN = ''\ny.z = 1\n[m.any]\na = 1\n[u]\nv = 1"), new(form))
	if want := []UnknownKey{{2, "l.x"}, {5, "t.y.z"}, {8, "u"}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

// StrictTOML finds the same keys as the library's strict mode.
func FuzzStrictTOML(f *testing.F) {
	f.Add([]byte("x = 1\nt.N = ''\nm.a = {b = 1}\n[[l]]\nn = ''\n\"\\u0079\" = {z = 1}\n[l.q]\nr = 1"))
	f.Add([]byte("t = {n = '', a.b = 2}\nl = [{c = 1}, {n = ''}]\n[[d]]\n[[d]]"))
	f.Fuzz(func(t *testing.T, data []byte) {
		unknown, err := Settings.StrictTOML(data, new(form))
		if err != nil {
			return
		}
		var got, want []int
		for _, key := range unknown {
			got = append(got, key.Line)
		}
		err = toml.NewDecoder(bytes.NewReader(data)).DisallowUnknownFields().Decode(new(form))
		if strict, ok := errors.AsType[*toml.StrictMissingError](err); ok {
			for _, e := range strict.Errors {
				line, _ := e.Position()
				want = append(want, line)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("got unknown keys in the lines %v, want %v", got, want)
		}
	})
}
