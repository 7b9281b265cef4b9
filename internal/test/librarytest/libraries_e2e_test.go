//go:build e2e

package librarytest

import (
	"encoding/xml"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const token = "the-client-token-of-these-tests"

// clientEnv replaces the settings of the developer.
var clientEnv = []string{
	"TICKETING_TOKEN=" + token, "TICKETING_TOKEN_FILE=", "TICKETING_CA=",
	"TICKETING_CLIENT_CERT=", "TICKETING_CLIENT_KEY=", "TICKETING_POLL=", "TICKETING_HOLDING=",
}

// serve starts the server that the libraries' own tests expect: it has the HTTP API, and a namespace that is closed to them.
func serve(t *testing.T, flags ...string) *testcluster.Node {
	t.Helper()
	n := testcluster.NewServer(t, testenv.Program(t), flags...)
	n.HTTP = testenv.FreeAddr(t)
	n.Config = save(t, n.Dir, "ticketing.toml", `namespace = [{prefix = "theirs/", clients = ["them"]}]`)
	n.Set("client_tokens_file", save(t, n.Dir, "tokens", "us "+token+"\nthem another-token-than-that-of-the-tests\n"))
	n.Set("http.listen", n.HTTP)
	n.Set("in_memory", true) // a flag --data-dir overrides this
	n.Start()
	n.AwaitReady()
	return n
}

func TestRustLibrary(t *testing.T) {
	onlyWith(t, "rust")
	t.Parallel()
	cargo := need.Tool(t, "cargo")
	env := append(clientEnv, "TZ=Europe/Berlin", "TEST_ADDR="+serve(t, "--data-dir", t.TempDir()).Addr)
	out := testenv.Run(t, "../../../clients/rust", env, cargo, "test", "--locked", "--all-features", "--lib", "tests::server::", "--", "--ignored")
	if !strings.Contains(out, " 4 passed") {
		t.Errorf("want 4 tests:\n%s", out)
	}
}

// javaServers are the servers that the Java library's own tests use.
type javaServers struct {
	plain, secure *testcluster.Node
	dir           string // has the admin token of a viewer, in the file "viewer"
	certificates  string
	env           []string
}

func startJavaServers(t *testing.T) javaServers {
	dir, program := t.TempDir(), testenv.Program(t)
	save(t, dir, "viewer", testenv.Run(t, dir, nil, program, "admin", "credential", "add", "test", "--role=viewer", "--file=credentials"))
	admin := testenv.Run(t, dir, nil, program, "admin", "credential", "add", "ana", "--role=admin", "--file=credentials")
	s := serve(t, "--admin-credentials-file", dir+"/credentials", "--data-dir", dir+"/data")
	certificates := saveCertificates(t)
	secure := serve(t, "--tls-cert", certificates+"/server.pem", "--tls-key", certificates+"/server-key.pem", "--tls-client-ca", certificates+"/clients.pem")
	env := append(clientEnv, "TEST_URL=http://"+s.HTTP, "TEST_ADDR="+s.Addr, "TEST_CONSOLE="+s.AdminURL)
	env = append(env, "TEST_TLS_ADDR="+secure.HTTP, "TEST_TLS_DIR="+certificates, "TEST_ADMIN_TOKEN="+strings.TrimSpace(admin))
	env = append(env, "TEST_PROGRAM="+program)
	return javaServers{plain: s, secure: secure, dir: dir, certificates: certificates, env: env}
}

// TestJavaLibrary runs the library's own tests, except those with the tag "timing".
func TestJavaLibrary(t *testing.T) {
	onlyWith(t, "java")
	t.Parallel()
	s := startJavaServers(t)
	target := testenv.Maven(t, s.env, "-DexcludedGroups=timing", "package")

	t.Run("the guide's examples work outside the checkout", func(t *testing.T) { testJavaGuide(t, target, s.plain, s.secure, s.certificates) })
}

// TestTimingJava runs the library's tests with the tag "timing". They mostly wait, so two processes share them.
func TestTimingJava(t *testing.T) {
	onlyWith(t, "java") // not parallel, because Maven and its JVMs keep the processors busy
	s := startJavaServers(t)
	target := testenv.Maven(t, s.env, "-Dgroups=timing", "-DforkCount=2", "surefire:test")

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
		out := testenv.Run(t, s.dir, nil, testenv.Program(t), "jobs", "spring-report", "--admin", s.plain.AdminURL, "--credential-file=viewer")
		if !strings.Contains(out, "finished") {
			t.Errorf("got:\n%s", out)
		}
	})
}
