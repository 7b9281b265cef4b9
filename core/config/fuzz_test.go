package config

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// Every fault of any file is one line with the file's name, and loading is deterministic.
func FuzzFile(f *testing.F) {
	names, err := filepath.Glob("testdata/*.toml")
	if err != nil {
		f.Fatal(err)
	}
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Add([]byte(strings.Repeat("a.", 2000) + "a = 1"))
	f.Add([]byte("cluster.members = " + strings.Repeat("[", 2000) + strings.Repeat("]", 2000)))
	f.Add([]byte("[[namespace]]\nprefix = 'a/'\nclients = ['a']\nobservers = []\nmax_locks = 1\n[[namespace]]\nmax_waiters = 0"))
	read := func(data []byte) (Config, Faults) {
		config := Default()
		config.sources = map[string]source{}
		c := checker{Config: &config, keys: config.settings(), invalid: map[string]bool{}}
		c.loadFile("f.toml", data)
		return config, c.faults
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		config, faults := read(data)
		for _, fault := range faults {
			if s := fault.String(); strings.ContainsAny(s, "\n\r\x00") || !strings.HasPrefix(s, "f.toml") {
				t.Errorf("fault %q", s)
			}
		}
		if again, faultsAgain := read(data); !reflect.DeepEqual(config.Settings(), again.Settings()) || !reflect.DeepEqual(faults, faultsAgain) {
			t.Errorf("read twice:\n%+v %v\n%+v %v", config, faults, again, faultsAgain)
		}
	})
}

// The text of valid members parses to the same members.
func FuzzMembers(f *testing.F) {
	for _, s := range []string{"", "a=b:1=c:2", "a=b:1=c:2=d:3,e=f:4=g:5", " a = b = c , ", "===", "a=b", ",,,", "a==b="} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		var members, again []Member
		if err := parse(&members, s); err != nil {
			if members != nil || strings.ContainsAny(err.Error(), "\n\r") {
				t.Errorf("%q: %v, %q", s, members, err)
			}
			return
		}
		written := text(&members)
		if err := parse(&again, written); err != nil || !reflect.DeepEqual(members, again) {
			t.Errorf("%q: %q, then %q %v", s, members, again, err)
		}
	})
}

// Every token of a tokens file has a name, and no fault repeats a part of a line.
func FuzzTokensFile(f *testing.F) {
	names, err := filepath.Glob("testdata/*.txt")
	if err != nil {
		f.Fatal(err)
	}
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		c := checker{Config: &Config{}}
		c.parseTokens(data)
		for _, token := range c.ClientTokens {
			if len(token.Secret()) == 0 || !bytes.Contains(data, token.Secret()) || token.name == "" {
				t.Errorf("token %q, %q", token.Name(), token.Secret())
			}
		}
		for _, fault := range c.faults {
			if len(fault.Text) > 160 || strings.ContainsAny(fault.Text, "\n\r") {
				t.Errorf("fault %q", fault)
			}
		}
	})
}
