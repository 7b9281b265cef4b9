package servecmd

import (
	"maps"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/config"
)

// Each setting is a flag of serve. Flags for secrets are hidden, because serve rejects them.
func TestEverySettingIsAFlagOfServe(t *testing.T) {
	flags := newServe(clitest.NewProgram()).Flags()
	for _, k := range config.Keys() {
		f := flags.Lookup(k.Flag)
		switch {
		case f == nil:
			t.Errorf("missing flag --%s", k.Flag)
		case f.Hidden != k.Secret || !k.Switch() && f.DefValue != k.Default:
			t.Errorf("--%s: got hidden %v, default %q, want %v, %q", k.Flag, f.Hidden, f.DefValue, k.Secret, k.Default)
		case k.Switch() != (f.NoOptDefVal != ""):
			t.Errorf("--%s requires a value: got %v, want %v", k.Flag, f.NoOptDefVal == "", !k.Switch())
		}
	}
}

func TestServeReadsOnlyFlagsThatAreSet(t *testing.T) {
	cmd := newServe(clitest.NewProgram())
	if err := cmd.ParseFlags([]string{"--insecure", "--listen", ":1", "--tls-cert=c", "--config", "f"}); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"insecure": "true", "listen": ":1", "tls-cert": "c", "config": "f"}
	if got := cli.GivenFlags(cmd.Flags()); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
