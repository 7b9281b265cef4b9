package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestHTTPFileIsOnlyADefaultOfItsSingleServer(t *testing.T) {
	load := func(address, file, text string) (Config, error) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "ticketing.http-listen"), []byte(address+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		c, _, err := Load(Sources{File: filepath.Join(dir, file), Data: []byte(text)})
		return c, err
	}
	for _, c := range []struct{ file, text, want string }{
		{"ticketing.toml", "", "127.0.0.1:5227"},
		{"ticketing.toml", "[http]\nlisten = '127.0.0.1:80'", "127.0.0.1:80"},
		{"ticketing.toml", "http.listen = ''", ""},
		{"ticketing.toml", "cluster.node_id = 'a'", ""},
		{"second.toml", "", ""},
	} {
		got, err := load("127.0.0.1:5227", c.file, c.text)
		if got.HTTP.Listen != c.want {
			t.Errorf("%+v: got %q, %v", c, got.HTTP.Listen, err)
		}
	}

	for _, text := range []string{"listen = '127.0.0.1:5227'", "admin.listen = '127.0.0.1:5227'"} {
		got, err := load("127.0.0.1:5227", "ticketing.toml", text)
		if err != nil || got.HTTP.Listen != "" {
			t.Errorf("%s must keep its port: got %q, %v", text, got.HTTP.Listen, err)
		}
	}

	_, err := load(":5227", "ticketing.toml", "")
	if err == nil || !strings.Contains(err.Error(), "ticketing.http-listen") {
		t.Errorf("an open port without tokens: got %v, want an error that names the file", err)
	}
}

func TestOnlyABareServerOpensTheHTTPAPIByItself(t *testing.T) {
	for name, c := range map[string]struct {
		from       Sources
		want       string
		isOptional bool
	}{
		"bare":             {Sources{}, "127.0.0.1:5227", true},
		"a data directory": {Sources{Flags: map[string]string{"data-dir": "data"}}, "127.0.0.1:5227", true},
		"a lock port":      {Sources{Flags: map[string]string{"listen": "127.0.0.1:5225"}}, "", false},
		"a console":        {Sources{Flags: map[string]string{"admin-listen": "127.0.0.1:1"}}, "", false},
		"its own address":  {Sources{Flags: map[string]string{"http-listen": "127.0.0.1:1"}}, "127.0.0.1:1", false},
		"a cluster":        {Sources{Flags: map[string]string{"cluster-node-id": "a"}}, "", false},
		"an empty file":    {Sources{File: filepath.Join(t.TempDir(), "ticketing.toml"), Data: []byte{}}, "", false},
	} {
		got, _, _ := Load(c.from)
		if got.HTTP.Listen != c.want || got.HTTPIsOptional() != c.isOptional {
			t.Errorf("%s: got %q, optional: %v", name, got.HTTP.Listen, got.HTTPIsOptional())
		}
	}
}
