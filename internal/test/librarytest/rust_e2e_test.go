//go:build e2e

package librarytest

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestRustLibraryWithClientCertificates(t *testing.T) {
	t.Parallel()
	cargo := need.Tool(t, "cargo")
	c := testcluster.Start(t, testcluster.Options{TLS: true, ClientCertificates: true})
	out := testenv.Run(t, "../../../clients/rust", c.Env(), cargo, "test", "--locked", "--lib", "tests::cluster::", "--", "--ignored")
	if !strings.Contains(out, " 1 passed") {
		t.Errorf("want 1 test:\n%s", out)
	}
}
