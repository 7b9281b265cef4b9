//go:build e2e

package node_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// noProxy keeps the requests of tools on this machine.
var noProxy = []string{"no_proxy=*", "NO_PROXY=*"}

func TestCurlExamplesPrintWhatTheManualShows(t *testing.T) {
	need.Tool(t, "curl")
	n, _, _ := start(t, map[string]string{"http-listen": "127.0.0.1:0", "data-dir": t.TempDir()})
	testenv.Await(t, "the server", func() bool { return n.Ready() == nil })
	manual, err := os.ReadFile("../../docs/reference/http-api.md")
	examples := regexp.MustCompile(`(?m)^\$ curl -s 127\.0\.0\.1:5227(/.*)\n(.*\n)`).FindAllStringSubmatch(string(manual), -1)
	if len(examples) != 4 {
		t.Fatalf("got %d examples, %v", len(examples), err)
	}
	tokens, token := regexp.MustCompile(`\d{16}`), ""
	leaseAndWait := regexp.MustCompile(`"valid_ms":3\d{4},`) // a grant adds the time that the request has waited
	age := regexp.MustCompile(`for \S+?","holder":"web-1","held_ms":\d+`)
	for _, e := range examples {
		got := testenv.Run(t, "", noProxy, "sh", "-c", fmt.Sprint("curl -s ", n.HTTPAddr(), tokens.ReplaceAllString(e[1], token)))
		got = age.ReplaceAllString(got, `for 4.2s","holder":"web-1","held_ms":4200`)
		if token == "" {
			token = tokens.FindString(got)
			got = leaseAndWait.ReplaceAllString(got, `"valid_ms":30000,`)
		}
		if want := tokens.ReplaceAllString(e[2], token); got != want {
			t.Errorf("%s: got %s, want %s", e[1], got, want)
		}
	}
}

func TestServerConformsToItsOpenAPIFile(t *testing.T) {
	bin := testenv.Venv(t, "schemathesis==4.32.5", "hypothesis==6.177.3")
	c := newTestCluster(t, 1) // a single server rejects the header Ticketing-Cluster
	c.flags[0]["http-listen"] = "127.0.0.1:0"
	c.startAll()
	n := c.nodes[0]
	env := append([]string{"SCHEMATHESIS_HOOKS=generator", "PYTHONPATH=" + filepath.Dir(write(t, t.TempDir(), "generator.py", []byte(generatorHooks)))}, noProxy...)
	// The schema can't say that lengths are in bytes, or which fields need each other. So valid data may be rejected.
	out := testenv.Run(t, t.TempDir(), env, filepath.Join(bin, "schemathesis"), "run", openAPIWithBatches(t),
		"--url", fmt.Sprint("http://", n.HTTPAddr()), "--seed", "1", "--max-examples", "15", "--generation-database", "none",
		"--phases", "examples,coverage,fuzzing", "--checks", "all", "--exclude-checks", "positive_data_acceptance",
		"--generation-with-security-parameters", "false", "--suppress-health-check", "all", "--request-timeout", "60", "--max-response-time", "60", "--no-color")
	if t.Log(out); !strings.Contains(out, "Tested: 6") {
		t.Error("not all operations were tested")
	}
}

// openAPIWithBatches returns the path of a copy of the OpenAPI file in which the routes that take batches have the schemas
// of both their forms. The file itself mentions those of a batch only in a description.
func openAPIWithBatches(t *testing.T) string {
	data, err := os.ReadFile("../../docs/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	text := string(data)
	ref := func(name string) string { return `{$ref: "#/components/schemas/` + name + `"}` }
	batches := map[string]string{
		"Acquire": "AcquireMany", "Grant": "AcquireResults", "Renew": "RenewMany", "Renewed": "RenewResults",
		"Release": "ReleaseMany", "Released": "ReleaseResults",
	}
	for single, batch := range batches {
		schema := "schema: " + ref(single)
		if !strings.Contains(text, schema) {
			t.Fatalf("want a body with %s", schema)
		}
		text = strings.Replace(text, schema, "schema: {oneOf: ["+ref(single)+", "+ref(batch)+"]}", 1) // /v1/cancel comes last
	}
	return write(t, t.TempDir(), "openapi.yaml", []byte(text))
}

// generatorHooks make schemathesis send valid durations, and only short ones. They leave out a valid identity,
// because a random one rightly gets a 503, which schemathesis takes for a crash.
const generatorHooks = `import re

import schemathesis
from hypothesis import strategies

schemathesis.openapi.format("ticketing-duration", strategies.sampled_from(["1ms", "0.002s", "5 ms"]))


@schemathesis.hook
def before_call(context: schemathesis.HookContext, case: schemathesis.Case, kwargs: dict[str, object]) -> None:
    identity = str((case.headers or {}).get("Ticketing-Identity"))
    if re.fullmatch("[0-9a-f]{16}-[0-9a-f]{16}-[0-9]{1,20}", identity):
        del case.headers["Ticketing-Identity"]
`
