package clitest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"strings"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// AwaitCopies waits until each running node has some data itself. path is a route of the admin API with its query,
// such as "/timeline?local=1". A test calls it before it kills a leader, because followers on a busy machine copy
// the leader's history seconds later.
func (c *Cluster) AwaitCopies(path string, hasData func(answer string) bool) {
	c.T.Helper()
	for _, n := range c.Running() {
		read := c.signIn(n)
		testenv.AwaitNoError(c.T, testenv.Patience, func() error {
			answer := read(n.AdminURL + "/api/v1" + path)
			if !hasData(answer) {
				return fmt.Errorf("%s answers %s with %s", n.ID, path, answer)
			}
			return nil
		})
	}
}

// signIn follows a node's sign-in link, and returns a function that reads a URL in that session.
func (c *Cluster) signIn(n *testcluster.Node) (read func(url string) string) {
	jar, _ := cookiejar.New(nil) // it never fails
	browser := &http.Client{Timeout: testenv.Patience, Jar: jar}
	secret := ""
	read = func(url string) string {
		request, err := http.NewRequestWithContext(c.T.Context(), http.MethodGet, url, nil)
		if err != nil {
			c.T.Fatal(err)
		}
		request.Header.Set("Ticketing-Session", secret)
		answer, err := browser.Do(request)
		if err != nil {
			c.T.Fatal(err)
		}
		defer answer.Body.Close()
		if given, isSignIn := strings.CutPrefix(answer.Request.URL.Fragment, "/signin?secret="); isSignIn {
			secret = given
		}
		body, _ := io.ReadAll(answer.Body) // the caller misses what it looks for
		return string(body)
	}
	read(strings.TrimSpace(c.Operate(n, "admin", "link").Stdout))
	return read
}
