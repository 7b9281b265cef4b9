//go:build e2e && unix

package mistakes

import (
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// plainServer is a server without a configuration file.
type plainServer struct {
	*testcluster.Node
	t     *testing.T
	flags []string
}

func newPlainServer(t *testing.T) plainServer {
	addr := testenv.FreeAddr(t)
	n := testcluster.NewServer(t, testenv.Program(t), "--http-listen", addr)
	n.InMemory, n.URL = false, "http://"+addr
	return plainServer{n, t, n.Flags}
}

// start takes flags and variables. DIR in them stands for the server's home.
func (s plainServer) start(settings string) {
	s.Flags, s.Variables = slices.Clone(s.flags), nil
	_, port, _ := net.SplitHostPort(s.Addr)
	for word := range strings.FieldsSeq(strings.NewReplacer("=DIR", "="+s.Dir, "PORT", port).Replace(settings)) {
		if strings.HasPrefix(word, "--") {
			s.Flags = append(s.Flags, word)
		} else {
			s.Variables = append(s.Variables, word)
		}
	}
	s.Start()
}

// wantAcquire waits until the server is ready, and checks the status of an acquire.
func (s plainServer) wantAcquire(status int) {
	s.t.Helper()
	s.AwaitReady()
	answer, err := http.Post(s.URL+"/v1/acquire", "application/json", strings.NewReader(`{"key": "k", "lease": "250s"}`))
	if err != nil {
		s.t.Fatal(err)
	}
	answer.Body.Close()
	if answer.StatusCode != status {
		s.t.Fatalf("got status %d, want %d", answer.StatusCode, status)
	}
}

func TestHeldLockIsNotGrantedAgainWithAnotherDataDirectory(t *testing.T) {
	t.Parallel()
	for name, starts := range map[string][]string{
		"added":             {"", "--data-dir=DIR/a"},
		"dropped":           {"--data-dir=DIR/a", ""},
		"lost":              {"--data-dir=DIR/lost", "--data-dir=DIR/lost"},
		"variable":          {"TICKETING_DATA_DIR=DIR/a", "--data-dir=DIR/b --listen=localhost:PORT"},
		"memory in between": {"--data-dir=DIR/a", "--in-memory", "--data-dir=DIR/b"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newPlainServer(t)
			last := len(starts) - 1
			for _, settings := range starts[:last] {
				s.start(settings)
				s.wantAcquire(http.StatusOK)
				s.Stop()
			}
			if err := os.RemoveAll(filepath.Join(s.Dir, "lost")); err != nil {
				t.Fatal(err)
			}
			s.start(starts[last])
			s.AwaitLog("waiting for a grace period")
		})
	}
}

func TestNewDataDirectoryServesAtOnceAfterAnIdleStopOrWithoutAHome(t *testing.T) {
	t.Parallel()
	s := newPlainServer(t)
	s.start("")
	s.AwaitReady()
	s.Stop()
	for _, settings := range []string{"--data-dir=DIR/a", "--data-dir=DIR/b HOME=", "--data-dir=DIR/c HOME=DIR/c"} {
		s.start(settings)
		s.wantAcquire(http.StatusOK)
		s.Kill()
	}
}

func TestMarkerOfAnAddressSurvivesARollbackAndAnUpgrade(t *testing.T) {
	t.Parallel()
	s := newPlainServer(t)
	today, old := s.Program, released.Program(t, released.Latest)
	for _, settings := range []string{"", "--data-dir=DIR/a"} {
		for _, s.Program = range []string{old, today, old, today} {
			s.start(settings)
			s.AwaitReady()
			s.Stop()
			if strings.Contains(s.Log(), "grace period") {
				t.Fatalf("%s %s has waited", s.Program, settings)
			}
		}
	}
	s.start("--data-dir=DIR/a")
	s.wantAcquire(http.StatusOK)
}
