package lockcli

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func parsedFlags(t *testing.T, args string) *Flags {
	t.Helper()
	flags, cmd := new(Flags), new(cobra.Command)
	flags.Add(cmd)
	clitest.NoErrors(t, cmd.ParseFlags(strings.Fields(args)))
	return flags
}

func TestANestedCommandUsesTheServerOfItsParent(t *testing.T) {
	t.Chdir("/")
	parents := []string{"a:1", "b:2"}
	withCA := client.TLS{Mode: client.TLSCA, CAFile: "/ca"}
	for _, c := range []struct {
		parent, env, args string
		want              client.Config
	}{
		{"--client-file f", "", "", client.Config{ClientFile: "/f"}},
		{"--client-file f", "TICKETING_TOKEN_FILE=other", "", client.Config{ClientFile: "/f"}},
		{"--addr a:1,b:2 --ca ca --token-file t", "", "", client.Config{Addrs: parents, TokenFile: "/t", TLS: withCA}},
		{"--addr a:1,b:2 --ca ca --token-file t", "", "--token-file own",
			client.Config{Addrs: parents, TokenFile: "own", TLS: withCA}},
		{"--addr a:1,b:2 --token secret", "", "", client.Config{Addrs: parents}},
		{"--addr a:1 --ca ca --token-file t", "", "--addr c:3", client.Config{Addrs: []string{"c:3"}}},
		{"--client-file f", "TICKETING_ADDR=c:3", "", client.Config{Addrs: []string{"c:3"}}},
	} {
		passed := parsedFlags(t, c.parent).ForNested(clitest.NewProgram())
		got := clientConfig(t, []string{passed, c.env}, strings.Fields(c.args)...)
		if !reflect.DeepEqual(got, c.want) || strings.Contains(passed, "secret") {
			t.Errorf("%+v: got %+v from %s", c, got, passed)
		}
	}

	for env, args := range map[string]string{parentEnv + "={": "", parentEnv + `={"client_file": "/f"}`: "--tls"} {
		_, err := parsedFlags(t, args).Config(clitest.NewProgram(env))
		if !errors.Is(err, client.ErrConfig) {
			t.Errorf("%s %s: got %v", env, args, err)
		}
	}
}

func TestTheDefaultAddressIsRefusedBesideTheClientFileOfAnotherServer(t *testing.T) {
	const remote = `{"format": 1, "addresses": ["a.example.com:5225"]}`
	for _, c := range []struct {
		file, text, args string
		refuses          bool
	}{
		{"etc/app.json", remote, "", true},
		{"etc/app.json", remote, "--token-file t", true},
		{"etc/app.json", "damaged", "", true},
		{"etc/app.json", `{"format": 1, "addresses": ["127.0.0.1:6000"]}`, "", true},
		{"home/.config/ticketing/app.json", remote, "", true},
		{"etc/app.json", remote, "--addr " + DefaultAddr, false},
		{"etc/app.json", `{"format": 1, "addresses": ["localhost:5225"]}`, "", false},
		{"etc/app.json.new", remote, "", false},
	} {
		root := t.TempDir()
		file := filepath.Join(root, c.file)
		clitest.NoErrors(t, os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(c.text), 0o600))
		p := clitest.NewProgram("HOME=" + root + "/home")
		p.ClientDir = root + "/etc"
		_, err := parsedFlags(t, c.args).Config(p)
		refuses := errors.Is(err, errUnnamedServer) && strings.Contains(err.Error(), file)
		if refuses != c.refuses || !refuses && err != nil {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
