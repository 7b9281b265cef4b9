package config

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// env returns a lookup for pairs of names and values.
func env(pairs ...string) func(string) (string, bool) {
	return func(name string) (string, bool) {
		for i := 0; i < len(pairs); i += 2 {
			if pairs[i] == name {
				return pairs[i+1], true
			}
		}
		return "", false
	}
}

func writeFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestDefaultServesOnlyThisMachine(t *testing.T) {
	c, warnings, err := Load(Sources{})
	if err != nil || warnings != nil {
		t.Fatal(warnings, err)
	}
	if c.Listen != "127.0.0.1:5225" || c.Admin.Listen != "127.0.0.1:5280" || c.Insecure || c.Clustered() {
		t.Errorf("got %+v", c)
	}
}

func valueOf(c Config, key string) string {
	i := slices.IndexFunc(c.Settings(), func(s Setting) bool { return s.Key == key })
	return c.Settings()[i].Value
}

// Every key can be set by every source, with the same effect.
func TestEveryKeyFromEverySource(t *testing.T) {
	for _, k := range Keys() {
		t.Run(k.Name, func(t *testing.T) {
			sample := sampleFor(t, k)
			file := writeFile(t, "c.toml", k.Name+" = "+sample.toml)
			for source, from := range map[string]Sources{
				file + ":1":            {File: file},
				"environment " + k.Env: {Env: env(k.Env, sample.text)},
				"flag --" + k.Flag:     {Flags: map[string]string{k.Flag: sample.text}},
			} {
				c, _, _ := Load(from) // some samples can't stand alone
				if k.Secret && from.Flags != nil {
					continue // TestTokenFlagIsRejected
				}
				if k.Secret {
					if len(c.ClientTokens) != 2 || string(c.ClientTokens[1].Secret()) != "fedcba9876543210" {
						t.Errorf("%s: got %v", source, c.ClientTokens)
					}
				} else if got := valueOf(c, k.Name); got != sample.text {
					t.Errorf("%s: got %q", source, got)
				}
				if got := c.sources[k.Name].String(); got != source {
					t.Errorf("source %q, want %q", got, source)
				}
			}
		})
	}
}

func TestPrecedence(t *testing.T) {
	file := writeFile(t, "c.toml", "max_waiters = 3\nmax_total_waiters = 3\nmax_connections = 30\nclient_tokens = ['token-of-the-file']")
	environment := env("MAX_WAITERS", "4", "MAX_TOTAL_WAITERS", "4", "TICKETING_CLIENT_TOKENS", "token-of-the-environment, ,")
	c, _, err := Load(Sources{File: file, Env: environment, Flags: map[string]string{"max-waiters": "5", "no-key": "x"}})
	if err != nil {
		t.Fatal(err)
	}
	if c.MaxWaiters != 5 || c.MaxTotalWaiters != 4 || c.MaxConnections != 30 || c.LogFormat != LogText {
		t.Errorf("got %+v", c)
	}
	if len(c.ClientTokens) != 1 || string(c.ClientTokens[0].Secret()) != "token-of-the-environment" {
		t.Errorf("got tokens %v, want only the one from the environment", c.ClientTokens)
	}
}

func TestEmptyVariableIsNotSet(t *testing.T) {
	file := writeFile(t, "c.toml", "log_level = 'warn'")
	c, _, err := Load(Sources{File: file, Env: env("TICKETING_LOG_LEVEL", "", "TICKETING_INSECURE", "", "TICKETING_CLUSTER_NODE_ID", "")})
	if err != nil || c.LogLevel != slog.LevelWarn {
		t.Error(c.LogLevel, err)
	}
}

func TestFaultsHaveTheirSource(t *testing.T) {
	file := writeFile(t, "c.toml", "\nmax_waiters = 'x'\nmax_total_waiters = 0")
	_, _, err := Load(Sources{
		File:  file,
		Env:   env("MAX_CONNECTIONS", "many", "TICKETING_TRACE_SAMPLE_RATIO", "half", "TICKETING_INSECURE", "perhaps"),
		Flags: map[string]string{"log-level": "loud", "admin-listen": "5280"},
	})
	want := strings.ReplaceAll(`environment MAX_CONNECTIONS: max_connections: invalid integer "many"
environment TICKETING_INSECURE: insecure: invalid boolean "perhaps": use true or false
environment TICKETING_TRACE_SAMPLE_RATIO: trace.sample_ratio: invalid number "half"
flag --log-level: log_level: invalid log level "loud": use debug, info, warn or error
flag --admin-listen: admin.listen: invalid address "5280": use HOST:PORT, such as 127.0.0.1:5225 or [::1]:5225
FILE:2: max_waiters: invalid integer "x"
FILE:3: max_total_waiters: value out of range: 0; use 1 to 65536`, "FILE", file)
	if err == nil || err.Error() != want {
		t.Errorf("got\n%v\nwant\n%s", err, want)
	}
}

func TestFaultsOfAllSourcesAreReported(t *testing.T) {
	_, _, err := Load(Sources{Env: env("MAX_WAITERS", "many"), Flags: map[string]string{"max-waiters": "0"}})
	if faults, ok := err.(Faults); !ok || len(faults) != 2 {
		t.Errorf("got %v", err)
	}
}

func TestTokenFlagIsRejected(t *testing.T) {
	c, _, err := Load(Sources{Flags: map[string]string{"client-tokens": "hunter2hunter2hunter2"}})
	want := "flag --client-tokens: client_tokens: cannot be set by a flag, because all users of this machine can see it; replace these tokens, and use client_tokens_file or TICKETING_CLIENT_TOKENS"
	if err == nil || err.Error() != want || len(c.ClientTokens) != 0 {
		t.Errorf("got %v, %v", err, c.ClientTokens)
	}
}

func TestPathsStartAtTheFile(t *testing.T) {
	file := writeFile(t, "c.toml", "client_tokens_file = 'sub/tokens'\ntls.cert = '/abs.pem'")
	c, _, _ := Load(Sources{File: file, Env: env("TICKETING_TLS_KEY", "key.pem")})
	if want := filepath.Join(filepath.Dir(file), "sub/tokens"); c.ClientTokensFile != want {
		t.Errorf("got %s, want %s", c.ClientTokensFile, want)
	}
	if c.TLS.Cert != "/abs.pem" || c.TLS.Key != "key.pem" {
		t.Errorf("got %+v", c.TLS)
	}
}

func TestUnreadableFile(t *testing.T) {
	dir := t.TempDir()
	pipe := filepath.Join(dir, "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{
		filepath.Join(dir, "none"): `cannot read file "FILE": no such file or directory`,
		dir:                        `cannot read file "FILE": not a regular file`,
		pipe:                       `cannot read file "FILE": not a regular file`,
		writeFile(t, "large", strings.Repeat("#\n", maxFile/2+1)): `cannot read file "FILE": file too large: the limit is 1048576 bytes`,
	} {
		_, _, err := Load(Sources{File: file})
		if got := strings.ReplaceAll(err.Error(), file, "FILE"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestExposedSecrets(t *testing.T) {
	copyTestdata(t)
	write := func(name, text string, mode os.FileMode) {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(name, mode); err != nil {
			t.Fatal(err)
		}
	}
	write("c.toml", "\nclient_tokens = ['0123456789abcdef']\nclient_tokens_file='t'\ntls.cert='server.pem'\ntls.key='server.key'", 0o644)
	write("t", "fedcba9876543210", 0o602)
	if err := os.Chmod("server.key", 0o604); err != nil {
		t.Fatal(err)
	}
	_, warnings, err := Load(Sources{File: "c.toml"})
	want := `c.toml:2: client_tokens: all users of this machine can access file "c.toml"; run chmod o-rw on it
c.toml:3: client_tokens_file: all users of this machine can access file "t"; run chmod o-rw on it
c.toml:5: tls.key: all users of this machine can access file "server.key"; run chmod o-rw on it`
	if err != nil || warnings.String() != want {
		t.Errorf("got %v\n%s", err, warnings)
	}
}

func TestNeedRestart(t *testing.T) {
	running := Default()
	loaded := Default()
	var want []string
	for _, k := range loaded.settings() {
		if err := parse(k.field, sampleFor(t, k).text); err != nil {
			t.Fatal(err)
		}
		if !k.Reload { // TestKeys pins which keys those are
			want = append(want, k.Name)
		}
	}
	loaded.TLS = TLS{}
	loaded.Cluster.Cert, loaded.Admin.Cert = "", ""
	if got := NeedRestart(running, loaded); !slices.Equal(got, want) {
		t.Errorf("all settings changed: got %v, want %v", got, want)
	}
	running.TLS = TLS{Cert: "a", Key: "a"}
	loaded = running
	loaded.TLS = TLS{Cert: "b", Key: "b", ClientCA: "b"}
	if got := NeedRestart(running, loaded); got != nil {
		t.Errorf("new certificates for clients: got %v, want no restart", got)
	}
	loaded.TLS = TLS{}
	if got := NeedRestart(running, loaded); !slices.Equal(got, []string{"tls.cert"}) {
		t.Errorf("TLS for clients turned off: got %v, want tls.cert", got)
	}
	running.Cluster.Cert = "a"
	loaded = running
	loaded.Cluster.Cert, loaded.Cluster.CA = "b", "b"
	if got := NeedRestart(running, loaded); got != nil {
		t.Errorf("new certificates of a node: got %v, want no restart", got)
	}
	loaded.Cluster.Cert = ""
	if got := NeedRestart(running, loaded); !slices.Equal(got, []string{"cluster.cert"}) {
		t.Errorf("TLS between nodes turned off: got %v, want cluster.cert", got)
	}
	if got := NeedRestart(running, running); got != nil {
		t.Errorf("same configuration: got %v, want none", got)
	}
}

// The list of members is read only on first start, except for the node's own addresses.
func TestNeedRestartForMembers(t *testing.T) {
	a, b, c := Member{"a", "a:1", "a:2", "a:3"}, Member{"b", "b:1", "b:2", ""}, Member{"c", "c:1", "c:2", ""}
	changed, a2 := b, a
	changed.Client, a2.Admin = "b:9", "a:9"
	for _, test := range []struct {
		name    string
		members []Member
		want    []string
	}{
		{"one more", []Member{a, b, c}, nil},
		{"one less", []Member{a}, nil},
		{"another order", []Member{b, a}, nil},
		{"another's address", []Member{a, changed}, nil},
		{"its own address", []Member{a2, b}, []string{"cluster.members"}},
		{"without itself", []Member{b}, []string{"cluster.members"}},
	} {
		running := Default()
		running.Cluster.NodeID, running.Cluster.Members = "a", []Member{a, b}
		loaded := running
		loaded.Cluster.Members = test.members
		if got := NeedRestart(running, loaded); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", test.name, got, test.want)
		}
	}
}

func TestManyFaultsAreTruncated(t *testing.T) {
	_, _, err := Load(Sources{File: writeFile(t, "c.toml", lineEach(250, "k%d = 1\n"))})
	if lines := strings.Split(err.Error(), "\n"); len(lines) != maxNotes+1 || lines[maxNotes] != "and 150 more" {
		t.Errorf("got %d lines, the last %q", len(lines), lines[len(lines)-1])
	}
}

// Only the variables of the protocol work without the prefix, and the prefix wins. Others could
// belong to another program.
func TestVariablesWithoutPrefix(t *testing.T) {
	var others []string
	for _, k := range Keys() {
		if k.shortEnv == "" && !slices.Contains(Unprefixed, Rename{Old: strings.TrimPrefix(k.Env, "TICKETING_"), New: k.Env}) {
			others = append(others, strings.TrimPrefix(k.Env, "TICKETING_"), "1")
		}
	}
	c, _, err := Load(Sources{Env: env(append(others, "MAX_WAITERS", "7", "MAX_CONNECTIONS", "8", "TICKETING_MAX_CONNECTIONS", "9")...)})
	want := Default()
	want.MaxWaiters, want.MaxConnections, want.HTTP.Listen = 7, 9, "127.0.0.1:5227"
	if err != nil || c.Hash() != want.Hash() {
		t.Errorf("got %+v, %v", c, err)
	}
}
