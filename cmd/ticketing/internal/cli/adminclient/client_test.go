package adminclient

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
)

// fakeNode answers with an empty object while it is up, and notes each attempt.
type fakeNode struct {
	name     string
	down     bool
	attempts *[]string
}

func (n *fakeNode) RoundTrip(*http.Request) (*http.Response, error) {
	*n.attempts = append(*n.attempts, n.name)
	if n.down {
		return nil, errors.New("no handshake")
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("{}"))}, nil
}

func TestAnUnreachableNodeDelaysOnlyTheFirstRequest(t *testing.T) {
	var attempts []string
	a, b := &fakeNode{"a", true, &attempts}, &fakeNode{"b", false, &attempts}
	c := Client{Servers: []Endpoint{{Name: "a", URL: "http://a", Transport: a}, {Name: "b", URL: "http://b", Transport: b}}}
	for i, want := range []string{"a b", "b", "b a", "a"} {
		if i == 2 {
			a.down, b.down = false, true
		}
		attempts = nil
		err := c.Get(t.Context(), "/key", nil, new(struct{}))
		if got := strings.Join(attempts, " "); err != nil || got != want {
			t.Errorf("request %d: tried %q, want %q: %v", i, got, want, err)
		}
	}
}
