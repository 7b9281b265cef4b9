package access

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestFormatAndParse(t *testing.T) {
	list, _ := credentials(t)
	list[0].Expires = time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)
	data, err := Format(list)
	if err != nil {
		t.Fatal(err)
	}
	got, err := Parse(data)
	if err != nil || !reflect.DeepEqual(got, list) {
		t.Errorf("%v\n%s\n%+v", err, data, got)
	}
	if empty, err := Parse(nil); err != nil || len(empty) != 0 {
		t.Errorf("empty file: got %v %v", empty, err)
	}
}

func TestInvalidCredentialsFiles(t *testing.T) {
	hash := "sha256:" + strings.Repeat("0", 64)
	one := func(name, role, hash string) string {
		return fmt.Sprintf("[[credential]]\nname = %q\nrole = %q\nhash = %q\n", name, role, hash)
	}
	for text, want := range map[string]string{
		one("a", "admin", hash) + "x = 1\n": "line 5: unknown key",
		"what":                              "line 1",
		one("", "admin", hash):              "name must be 1 to 64 bytes",
		one(strings.Repeat("a", 65), "admin", hash):            "name must be 1 to 64 bytes",
		one("a b", "admin", hash):                              "must not contain spaces",
		one("a\u202e", "admin", hash):                          "non-printable",
		one("a", "none", hash):                                 "unknown role",
		one("a", "Admin", hash):                                "unknown role",
		one("a", "admin", "plain"):                             "invalid hash",
		one("a", "admin", hash+"0"):                            "invalid hash",
		one("a", "admin", strings.TrimPrefix(hash, "sha256:")): "invalid hash",
		one("a", "admin", hash) + one("a", "viewer", hash):     "duplicate name",
		one("a", "admin", hash) + "expires = 7\n":              "cannot parse",
		strings.Repeat("#", maxFile+1):                         "file is too large",
		manyCredentials(maxCredentials + 1):                    "the limit is 256",
	} {
		if list, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) || list != nil {
			t.Errorf("%.60q: got %v, want %q", text, err, want)
		}
	}
}

func manyCredentials(n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "[[credential]]\nname = \"n%d\"\nrole = \"viewer\"\nhash = \"sha256:%064d\"\n", i, i)
	}
	return b.String()
}

func TestTokensAreUnique(t *testing.T) {
	seen := map[string]bool{}
	for range 100 {
		token, _, err := NewCredential("a", Viewer, time.Time{})
		if err != nil || !strings.HasPrefix(token, "tka_") || len(token) != 47 || seen[token] {
			t.Fatalf("%q %v", token, err)
		}
		seen[token] = true
	}
}

func TestParseRole(t *testing.T) {
	for role := Metrics; role <= Admin; role++ {
		if got, ok := ParseRole(role.String()); !ok || got != role {
			t.Errorf("%v: got %v", role, got)
		}
	}
	for _, name := range []string{"", "none", "root", "Admin"} {
		if role, ok := ParseRole(name); ok || role != None {
			t.Errorf("invalid role %q: got %v", name, role)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(manyCredentials(2)))
	f.Fuzz(func(t *testing.T, data []byte) {
		list, err := Parse(data)
		if err != nil {
			return
		}
		again, err := Format(list)
		if err != nil {
			t.Fatal(err)
		}
		if back, err := Parse(again); err != nil || len(back) != len(list) {
			t.Errorf("%q was formatted as %q: %v", data, again, err)
		}
		if bytes.Contains(again, []byte(tokenPrefix)) && !bytes.Contains(data, []byte(tokenPrefix)) {
			t.Error("the output contains a token that the input doesn't have")
		}
	})
}

// A missing or invalid file must not count as one without credentials.
func TestReadFileReturnsTheCredentialsOrSaysWhyNot(t *testing.T) {
	name := filepath.Join(t.TempDir(), "credentials.toml")
	if _, err := ReadFile(name); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: got %v", err)
	}

	read := func(content []byte) ([]Credential, error) {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return ReadFile(name)
	}
	if _, err := read([]byte("[[credential")); err == nil || !strings.HasPrefix(err.Error(), name+": line 1") {
		t.Errorf("an invalid file: got %v, want its name and line", err)
	}

	want, _ := credentials(t)
	data, err := Format(want)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := read(data); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("a valid file: got %+v and %v, want %+v", got, err, want)
	}
}
