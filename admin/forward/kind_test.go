package forward

import (
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// Each route says in openapi.yaml which node answers it, and package api tests that this file has all routes.
// So a new route is not forwarded unless somebody has decided that.
func TestKindsMatchTheDescription(t *testing.T) {
	data, err := os.ReadFile("../api/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var description struct {
		Paths map[string]map[string]struct {
			Node string `yaml:"x-node"`
		}
	}
	if err := yaml.Unmarshal(data, &description); err != nil {
		t.Fatal(err)
	}

	for path, methods := range description.Paths {
		for method, operation := range methods {
			request := httptest.NewRequest(strings.ToUpper(method), prefix+path[1:], nil)
			node := "leader"
			if kindOf(request) == localKind {
				node = "local"
			}
			if operation.Node != node {
				t.Errorf("%s %s: openapi.yaml has x-node %q, but kinds makes it %q", request.Method, path, operation.Node, node)
			}
		}
	}
	for route := range kinds {
		if description.Paths["/"+route] == nil {
			t.Errorf("kinds has the route %s, which openapi.yaml lacks", route)
		}
	}
}
