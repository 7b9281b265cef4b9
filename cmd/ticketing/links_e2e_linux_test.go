//go:build e2e

package main

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

var printedLink = regexp.MustCompile(`https?://[^\s"]+`)

// wantLinksOpen opens each link in a command's output like a browser.
func wantLinksOpen(t *testing.T, output string) {
	t.Helper()
	links := printedLink.FindAllString(output, -1)
	if len(links) == 0 {
		t.Fatalf("no link in %q", output)
	}
	for _, link := range links {
		jar, _ := cookiejar.New(nil)
		answer, err := (&http.Client{Timeout: testenv.Patience, Jar: jar}).Get(link)
		if err != nil {
			t.Fatal(err)
		}
		io.Copy(io.Discard, answer.Body)
		answer.Body.Close()
		signedIn := len(jar.Cookies(answer.Request.URL)) == 1
		if answer.StatusCode != http.StatusOK || signedIn != strings.Contains(link, "/signin") {
			t.Errorf("%s: got status %d; signed in: %t", link, answer.StatusCode, signedIn)
		}
	}
}

func TestPrintedLinksOpen(t *testing.T) {
	t.Parallel()
	s, env := clitest.ConsoleServer(t, "--print-link")
	wantLinksOpen(t, s.AwaitStdout("/signin"))
	wantLinksOpen(t, s.AwaitLog("serving console"))
	wantLinksOpen(t, clitest.Run(t, env, "admin", "link").Stdout)

	page := testcluster.Run(t, clitest.Command(nil, "generate", "--web", "--listen", "127.0.0.1:0"))
	wantLinksOpen(t, page.AwaitStdout("Open "))
}

func TestACommandThatUsesTheRaftPortPrintsALinkToTheConsole(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	wantLinksOpen(t, c.Operate(c.Nodes[0], "admin", "link").Stdout)
}
