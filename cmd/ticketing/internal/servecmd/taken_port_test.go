package servecmd

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/core/config"
)

func TestATakenHTTPPortLeadsToThePackagesFile(t *testing.T) {
	base := filepath.Join(t.TempDir(), "ticketing")
	if err := os.WriteFile(base+".http-listen", []byte("127.0.0.1:5227"), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, _, err := config.Load(config.Sources{File: base + ".toml", Data: []byte{}})
	if err != nil {
		t.Fatal(err)
	}
	err = startFault(cfg, &net.OpError{Addr: &net.TCPAddr{Port: 5227}, Err: syscall.EADDRINUSE})
	fault, ok := errors.AsType[*cli.Fault](err)
	if !ok || !strings.Contains(fault.Advice.Todo, base+".http-listen") {
		t.Errorf("got %#v", err)
	}
}
