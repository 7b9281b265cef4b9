package input

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func write(t *testing.T, data []byte) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// The Rust library is tested with the same cases, but rejects those that have "only".
func TestTokenFiles(t *testing.T) {
	var cases []struct{ Name, Hex, Token, Hint, Error string }
	data, err := os.ReadFile("testdata/tokens.json")
	if err := errors.Join(err, json.Unmarshal(data, &cases)); err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		content, _ := hex.DecodeString(c.Hex)
		token, err := ReadToken(write(t, content))
		if token != c.Token || (err == nil) != (c.Error == "") || err != nil && !strings.Contains(err.Error(), c.Error) {
			t.Errorf("%s: got %q, %v", c.Name, token, err)
		}
		if hint := TokenHint(token); !strings.Contains(hint, c.Hint) || (hint == "") != (c.Hint == "") {
			t.Errorf("%s: got hint %q, want %q", c.Name, hint, c.Hint)
		}
	}
}

func TestJoinedAndIndentedPEM(t *testing.T) {
	got, err := ReadPEM(write(t, []byte("\ufeff  -----A----- \r\n\r\n\tb\r\n\ufeff-----C-----")))
	if string(got) != "-----A-----\nb\n-----C-----\n" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestDecode(t *testing.T) {
	for data, want := range map[string]string{
		"a":                             "a",
		"\ufeffa\r\n\ufeffb\r\n":        "a\nb\n",
		"# a\rb\r\r\n":                  "# a\rb\n",
		"a\rb\r":                        "a\nb\n",
		"# gr\xf6\xdfe\na":              "# gr\xf6\xdfe\na",
		"\xff\xfe#\x00\xe5\x4e\x0a\x4e": "#以上",
		"\ufffd":                        "\ufffd",
		"\xfe\xff\x00a\x00\r\x00\n":     "a\n",
	} {
		if got, err := Decode([]byte(data)); string(got) != want || err != nil {
			t.Errorf("%q: got %q, %v", data, got, err)
		}
	}
	// PowerShell's >> appends UTF-16. A certificate in that part must not vanish.
	if got, err := Decode([]byte("a\nb\x00\r\x00\n\x00")); !errors.Is(err, errEncoding) {
		t.Errorf("two encodings: got %q, %v", got, err)
	}
	// A shell's >> appends UTF-8. A token in that part must not turn into another one.
	for _, start := range []string{"\xff\xfea\x00\r\x00\n\x00", "\xfe\xff\x00a\x00\n", "\xff\xfe#\x00"} {
		for _, line := range []string{"web 0123456789abcdef0\n", "0123456789abcdef\r\n", "0123456789abcdef", "b\n"} {
			if got, err := Decode([]byte(start + line)); !errors.Is(err, errEncoding) {
				t.Errorf("%q: got %q, %v", start+line, got, err)
			}
		}
	}
}

func TestSizeLimit(t *testing.T) {
	name := write(t, bytes.Repeat([]byte("x"), MaxToken))
	if token, err := ReadToken(name); len(token) != MaxToken {
		t.Fatalf("at the limit: %v", err)
	}
	if err := os.Truncate(name, 1<<30); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{name, "/dev/zero"} {
		if _, err := ReadToken(name); err == nil || !strings.Contains(err.Error(), "the limit is 4096 bytes") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestPaths(t *testing.T) {
	for name, want := range map[string]string{`"a"`: "quotes", "~/a": "~ is not", "dir/$HOME/a": "variables", "a\r": "white space"} {
		if _, err := ReadToken(name); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v", name, err)
		}
	}
	existing := filepath.Join(t.TempDir(), "data ")
	if err := os.Mkdir(existing, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{" data\r": "data", existing: existing, " ": " "} {
		if got := Path(name); got != want {
			t.Errorf("Path(%q) = %q, want %q", name, got, want)
		}
	}
}

func TestDuration(t *testing.T) {
	for text, want := range map[string]string{
		"0": "0s", "-1s": "-1s", "1d": "24h0m0s", "1.5d": "36h0m0s", "1 min": "1m0s", " 30 S\r": "30s", "1d12h": "36h0m0s",
		"2 hours 30 minutes": "2h30m0s", "1w": "168h0m0s", "5\u00a0ms": "5ms", "1 m": "1m0s",
	} {
		if d, err := Duration(text); err != nil || d.String() != want {
			t.Errorf("%q: got %v, %v; want %s", text, d, err, want)
		}
	}
	for _, text := range []string{"", "d", "1M", "1 month", "1,5s", "1 000 s", "1h30", "1h 0", "1:30", "-1d", "106752d", "100000d 100000d"} {
		if d, err := Duration(text); !errors.Is(err, errDuration) {
			t.Errorf("%q: got %v, %v", text, d, err)
		}
	}
	if _, err := Duration("45"); err == nil || !strings.Contains(err.Error(), "45s for seconds") {
		t.Errorf("a bare number: got %v", err)
	}
}

func FuzzDuration(f *testing.F) {
	f.Add("1d 2.5 min")
	f.Add("-1h3m")
	f.Fuzz(func(t *testing.T, text string) {
		got, err := Duration(text)
		if want, plain := time.ParseDuration(Trim(text)); plain == nil && (got != want || err != nil) || plain != nil && got < 0 {
			t.Errorf("got %v, %v", got, err)
		}
	})
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("\xff\xfea\x00\r\x00\n\x00"))
	f.Add([]byte("a = 1\n\n b"))
	f.Fuzz(func(t *testing.T, data []byte) {
		text, err := Decode(data)
		clean := !bytes.ContainsAny(data, "\x00\r\ufeff\ufffd")
		if bytes.Contains(text, []byte("\r\n")) || clean && !bytes.Equal(text, data) {
			t.Errorf("got %q, %v", text, err)
		}
	})
}
