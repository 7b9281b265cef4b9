package lockcli

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// clientConfig returns the configuration for a command line and an environment.
func clientConfig(t *testing.T, env []string, args ...string) client.Config {
	t.Helper()
	cfg, err := parsedFlags(t, strings.Join(args, " ")).Config(clitest.NewProgram(env...))
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

func TestClientConfig(t *testing.T) {
	token, tokenFile := "TICKETING_TOKEN=from-env", "TICKETING_TOKEN_FILE=/env/token"
	file := "TICKETING_CLIENT_FILE=/env/client.json"
	local := []string{"127.0.0.1:5225"}
	for _, c := range []struct {
		name string
		env  []string
		args string
		want client.Config
	}{
		{"defaults", nil, "", client.Config{Addrs: local}},
		{"addresses from the environment", []string{"TICKETING_ADDR=a:1, b:2,"}, "", client.Config{Addrs: []string{"a:1", "b:2"}}},
		{"flag overrides environment", []string{"TICKETING_ADDR=a:1"}, "--addr c:3 --addr d:4", client.Config{Addrs: []string{"c:3", "d:4"}}},
		{"last value of a repeated variable", []string{"TICKETING_ADDR=a:1", "TICKETING_ADDR=b:2"}, "", client.Config{Addrs: []string{"b:2"}}},
		{"token from the environment", []string{token}, "", client.Config{Addrs: local, Token: "from-env"}},
		{"token file overrides token", []string{token, tokenFile}, "", client.Config{Addrs: local, TokenFile: "/env/token"}},
		{"token flag overrides environment", []string{token, tokenFile}, "--token mine", client.Config{Addrs: local, Token: "mine"}},
		{"token file flag overrides environment", []string{token, tokenFile}, "--token-file f", client.Config{Addrs: local, TokenFile: "f"}},
		{"client file from the environment", []string{file}, "", client.Config{ClientFile: "/env/client.json"}},
		{"empty variables beside it", []string{file, "TICKETING_ADDR=", "TICKETING_CA= "}, "", client.Config{ClientFile: "/env/client.json"}},
		{"client file flag overrides all variables", []string{file, token, "TICKETING_ADDR=a:1"}, "--client-file f", client.Config{ClientFile: "f"}},
		{"other addresses get nothing from the client file", []string{file}, "--addr c:3", client.Config{Addrs: []string{"c:3"}}},
		{"tls", nil, "--tls", client.Config{Addrs: local, TLS: client.TLS{Mode: client.TLSSystem}}},
		{"ca enables tls", nil, "--ca f", client.Config{Addrs: local, TLS: client.TLS{Mode: client.TLSCA, CAFile: "f"}}},
		{"ca from the environment", []string{"TICKETING_CA=e"}, "", client.Config{Addrs: local, TLS: client.TLS{Mode: client.TLSCA, CAFile: "e"}}},
		{"ca flag overrides environment", []string{"TICKETING_CA=e"}, "--ca f", client.Config{Addrs: local, TLS: client.TLS{Mode: client.TLSCA, CAFile: "f"}}},
		{"list in a flag", nil, "--addr a:1,b:2 --addr c:3", client.Config{Addrs: []string{"a:1", "b:2", "c:3"}}},
		{"no verification", nil, "--insecure-skip-verify", client.Config{Addrs: local, TLS: client.TLS{Mode: client.TLSInsecureSkipVerify}}},
		{"client certificate", nil, "--ca f --cert c --key k", client.Config{Addrs: local, TLS: client.TLS{Mode: client.TLSCA, CAFile: "f", CertFile: "c", KeyFile: "k"}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := clientConfig(t, c.env, strings.Fields(c.args)...); !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestWholeSeconds(t *testing.T) {
	for in, want := range map[time.Duration]time.Duration{
		0: 0, 1: time.Second, time.Second: time.Second, time.Second + 1: 2 * time.Second,
	} {
		if got := WholeSeconds(in); got != want {
			t.Errorf("wholeSeconds(%s) = %s, want %s", in, got, want)
		}
	}
}
