//go:build e2e

package librarytest

import (
	"encoding/xml"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestRustLibrary(t *testing.T) {
	t.Parallel()
	cargo := need.Tool(t, "cargo")
	env := append(clientEnv, "TZ=Europe/Berlin", "TEST_ADDR="+serve(t, t.TempDir(), "--data-dir=data").Listen)
	out := testenv.Run(t, "../../../clients/rust", env, cargo, "test", "--locked", "--lib", "tests::server::", "--", "--ignored")
	if !strings.Contains(out, " 4 passed") {
		t.Errorf("want 4 tests:\n%s", out)
	}
}

func TestJavaLibrary(t *testing.T) {
	t.Parallel()
	dir, ticketing := t.TempDir(), testenv.Program(t)
	save(t, dir, "viewer", testenv.Run(t, dir, nil, ticketing, "admin", "credential", "add", "test", "--role=viewer", "--file=credentials"))
	admin := testenv.Run(t, dir, nil, ticketing, "admin", "credential", "add", "ana", "--role=admin", "--file=credentials")
	s := serve(t, dir, "--admin-credentials-file=credentials", "--data-dir=data")
	certificates := saveCertificates(t)
	secure := serve(t, certificates, "--tls-cert=server.pem", "--tls-key=server-key.pem", "--tls-client-ca=clients.pem")
	env := append(clientEnv, "TEST_URL=http://"+s.HTTP, "TEST_ADDR="+s.Listen, "TEST_CONSOLE="+s.Console)
	env = append(env, "TEST_TLS_ADDR="+secure.HTTP, "TEST_TLS_DIR="+certificates, "TEST_ADMIN_TOKEN="+strings.TrimSpace(admin))
	env = append(env, "TEST_PROGRAM="+ticketing)
	target := testenv.Maven(t, env, "checkstyle:check", "package")

	t.Run("all 15 tests of ShedLock ran", func(t *testing.T) {
		var report struct {
			Tests   int `xml:"tests,attr"`
			Skipped int `xml:"skipped,attr"`
		}
		err := xml.Unmarshal([]byte(load(t, target+"/surefire-reports/TEST-io.ticketing.ShedLockSuiteTest.xml")), &report)
		if err != nil || report.Tests != 15 || report.Skipped != 0 {
			t.Errorf("got %+v, %v", report, err)
		}
	})
	t.Run("a run appears as finished", func(t *testing.T) {
		out := testenv.Run(t, dir, nil, ticketing, "jobs", "spring-report", "--admin", s.Console, "--credential-file=viewer")
		if !strings.Contains(out, "finished") {
			t.Errorf("got:\n%s", out)
		}
	})
	t.Run("the guide's examples work outside the checkout", func(t *testing.T) { testJavaGuide(t, target, s, secure, certificates) })
}
