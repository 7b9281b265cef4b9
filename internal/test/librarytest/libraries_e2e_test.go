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
	s := serve(t, dir, "--admin-credentials-file=credentials")
	target := testenv.Maven(t, append(clientEnv, "TEST_URL=http://"+s.HTTP), "checkstyle:check", "package")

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
	t.Run("the jar works outside the checkout", func(t *testing.T) {
		dir := t.TempDir()
		saveCertificate(t, dir)
		env := append(clientEnv, "TICKETING_CA=cert.pem", "TICKETING_URL="+serve(t, dir, "--tls-cert=cert.pem", "--tls-key=key.pem").HTTP)
		_, program, _ := strings.Cut(load(t, "../../../docs/java-library.md"), "```java\n")
		program, _, _ = strings.Cut(program, "```")
		out := testenv.Run(t, dir, env, "java", "-XX:TieredStopAtLevel=1", "-cp", target+"/*:"+target+"/lib/*", save(t, dir, "Import.java", program))
		if !strings.Contains(out, "importing with token ") {
			t.Errorf("got %q", out)
		}
	})
}
