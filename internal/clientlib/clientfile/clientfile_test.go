package clientfile

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// sharedCase is an entry of testdata/cases.json. The file's bytes are Text or Hex, and then Times copies of Repeat.
// Every secret in the cases contains "s3cret".
type sharedCase struct {
	Name, Text, Hex, Repeat string
	Times                   int
	Want                    File
	Error                   string   // a part of the error
	Only                    []string // if set, the other languages say to save the file as UTF-8
}

func (c sharedCase) bytes() []byte {
	data, _ := hex.DecodeString(c.Hex)
	return append(data, c.Text+strings.Repeat(c.Repeat, c.Times)...)
}

func sharedCases(t testing.TB) (cases []sharedCase) {
	data, err := os.ReadFile("testdata/cases.json")
	if err == nil {
		err = json.Unmarshal(data, &cases)
	}
	if err != nil || len(cases) == 0 {
		t.Fatal(len(cases), err)
	}
	return cases
}

func TestSharedCases(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), Name)
	for _, c := range sharedCases(t) {
		if err := os.WriteFile(path, c.bytes(), 0o600); err != nil {
			t.Fatal(err)
		}
		if c.Only != nil && !slices.Contains(c.Only, "go") {
			c.Error = "save it as UTF-8"
		}
		got, err := Read(path)
		message := fmt.Sprint(err)
		switch {
		case c.Error == "" && (err != nil || !reflect.DeepEqual(got, c.Want)):
			t.Errorf("%s: got %s, %v", c.Name, got.Encode(), err)
		case c.Error != "" && !(strings.Contains(message, c.Error) && strings.Contains(message, path)):
			t.Errorf("%s: got %v, want the path and %q", c.Name, err, c.Error)
		case strings.Contains(fmt.Sprintf("%v %+v %#v %v", got, &got, got, err), "s3cret"):
			t.Errorf("%s: a secret is shown", c.Name)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range sharedCases(f) {
		if c.Times == 0 {
			f.Add(c.bytes())
		}
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		first, err := Parse(data)
		if err != nil {
			return
		}
		text := first.Encode()
		second, err := Parse(text)
		if len(text) <= MaxSize && (err != nil || !reflect.DeepEqual(first, second)) {
			t.Fatalf("%s was read back as %s, %v", text, second.Encode(), err)
		}
	})
}
