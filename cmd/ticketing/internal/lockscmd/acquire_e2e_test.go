package lockscmd

import (
	"bytes"
	"encoding/json"
	"strings"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestAcquireAndRelease(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	token := clitest.AcquireToken(t, s.Env(), "order-42")
	if r := clitest.Run(t, s.Env(), "acquire", "order-42", "--lease=30s", "--wait", "0s"); r.Code != exitcode.Timeout || r.Stdout != "" {
		t.Errorf("acquire of a held key: %v", r)
	}
	if r := clitest.Run(t, s.Env(), "release", "order-42", token); r.Code != exitcode.OK || r.Stdout != "released \"order-42\"\n" {
		t.Errorf("release: %v", r)
	}
	if r := clitest.Run(t, s.Env(), "release", "order-42", token); r.Code != exitcode.NotCurrent {
		t.Errorf("second release: %v", r)
	}
	again := clitest.AcquireToken(t, s.Env(), "order-42")
	if clitest.Number(t, again) <= clitest.Number(t, token) {
		t.Errorf("got token %s after %s", again, token)
	}
}

func TestJSONOfAcquireAndRelease(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := clitest.Run(t, s.Env(), "acquire", "order-42", "--lease", "29500ms", "--json")
	var grant struct {
		Key, Token, Owner, Domain string
		Lease, Remaining          float64
	}
	if err := json.Unmarshal([]byte(r.Stdout), &grant); err != nil || r.Code != exitcode.OK {
		t.Fatalf("%v: %v", err, r)
	}
	if grant.Key != "order-42" || clitest.Number(t, grant.Token) == 0 || clitest.Number(t, grant.Owner) == 0 || grant.Domain != "single process" ||
		grant.Lease != 30 || grant.Remaining <= 0 || grant.Remaining > 30 {
		t.Errorf("got %+v", grant)
	}
	r = clitest.Run(t, s.Env(), "release", "order-42", grant.Token, "--json")
	if want := `{"key":"order-42","token":"` + grant.Token + `","released":true}` + "\n"; r.Code != exitcode.OK || r.Stdout != want {
		t.Errorf("got %v, want %s", r, want)
	}
}

// Without its token, the caller could not release the lock.
func TestAcquireReleasesTheLockIfItCannotPrintTheToken(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	var stderr bytes.Buffer
	code := clitest.Execute(t.Context(), &cli.Program{Stdout: brokenWriter{}, Stderr: &stderr, Env: s.Env()}, Commands,
		"acquire", "k", "--lease", "30s")
	if code != exitcode.Error || !strings.Contains(stderr.String(), "was released") {
		t.Errorf("exit code %d: %s", code, stderr.String())
	}
	clitest.AcquireToken(t, s.Env(), "k", "--wait", "0s")
}

type brokenWriter struct{}

func (brokenWriter) Write([]byte) (int, error) { return 0, syscall.EPIPE }

func TestNoServer(t *testing.T) {
	t.Parallel()
	env := clitest.Address(testenv.FreeAddr(t)).Env()
	if r := clitest.Run(t, env, "acquire", "k", "--lease=30s", "--wait", "1s"); r.Code != exitcode.Error {
		t.Errorf("acquire: %v", r)
	}
	if r := clitest.Run(t, env, "run", "k", "--wait", "1s", "--", "true"); r.Code != exitcode.RunUnavailable {
		t.Errorf("run: %v", r)
	}
}
