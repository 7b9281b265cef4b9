//go:build e2e

package librarytest

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

var javaBlock = regexp.MustCompile("(?s)```java\n(.*?)```")

// javaExamples is a program around the guide's statements. Its methods stand for the reader's code.
const javaExamples = `import io.ticketing.*;
import java.time.*;
import java.util.*;

class Examples {
    static final List<String> files = List.of("a.csv");
    static int looks;

    static void transfer(long from, long to) { System.out.println("transfer " + (from > to)); }
    static void load(String file) { System.out.println("load " + file); }
    static void bill(Instant tick) { System.out.println("bill"); }
    static void connectTo(String address) { System.out.println("connect " + address); }
    static boolean dispatchNext() { System.out.println("dispatch"); return false; }
    static boolean following() { return looks++ == 0; }

    public static void main(String[] args) throws Exception {
        Locks locks = Locks.fromEnvironment();
        Lock leader = locks.request("leader").note("10.0.0.7").hold();
        { %s }
        leader.close();
        System.out.println("end");
    }
}`

// testJavaGuide runs all examples of the guide with the jar in target. The first is a whole program.
func testJavaGuide(t *testing.T, target string, plain, secure *testcluster.Node, certificates string) {
	var blocks []string
	for _, match := range javaBlock.FindAllStringSubmatch(load(t, "../../../docs/libraries/java-library.md"), -1) {
		blocks = append(blocks, match[1])
	}
	dir := t.TempDir()
	save(t, dir, "Import.java", blocks[0])
	save(t, dir, "Examples.java", fmt.Sprintf(javaExamples, strings.Join(blocks[1:], "} {")))
	path := target + "/*:" + target + "/lib/*:" + dir
	testenv.Run(t, dir, nil, "javac", "-J-XX:TieredStopAtLevel=1", "-cp", path, "Import.java", "Examples.java")
	hosts := save(t, dir, "hosts", "127.0.0.1 "+underscoreHost+" other_name\n")
	java := []string{"java", "-XX:TieredStopAtLevel=1", "-ea", "-Djdk.net.hosts.file=" + hosts, "-cp", path}

	// expect runs a command that may fail, and looks for texts in its output.
	expect := func(env, command []string, texts ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
		cmd.Dir, cmd.Env = dir, slices.Concat(os.Environ(), clientEnv, env)
		out, err := cmd.CombinedOutput()
		for _, text := range texts {
			if !strings.Contains(string(out), text) {
				t.Errorf("want %q, got %v:\n%s", text, err, out)
			}
		}
	}
	importer := slices.Concat(java, []string{"Import"})
	url := "TICKETING_URL=" + plain.HTTP
	expect([]string{url}, slices.Concat(java, []string{"Examples"}),
		"transfer true\n", "load a.csv\n", "bill\n", "dispatch\n", "connect 10.0.0.7\n", "end\n")

	withTLS := func(host string) []string {
		return []string{
			"TICKETING_URL=" + strings.Replace(secure.HTTP, "127.0.0.1", host, 1), "TICKETING_CA=" + certificates + "/server.pem",
			"TICKETING_CLIENT_CERT=" + certificates + "/ec.pem", "TICKETING_CLIENT_KEY=" + certificates + "/ec-key.pem",
		}
	}
	expect(withTLS(underscoreHost), importer, "importing with token ")
	expect(withTLS("other_name"), importer, "doesn't list the name other_name")

	run := []string{testenv.Program(t), "run", "--addr", plain.Addr, "nightly-import", "--"}
	env := []string{url, "TICKETING_TOKEN=", "TICKETING_TOKEN_FILE=" + save(t, dir, "token", token)}
	expect(env, slices.Concat(run, importer), `nested: the enclosing "ticketing run" holds it`)
}
