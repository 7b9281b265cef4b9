package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

var workflows = []string{"../../.github/workflows/ci.yml", "../../.github/workflows/release.yml"}

func TestLintWorkflows(t *testing.T) {
	if err := run(".", nil, "go", append([]string{"tool", "actionlint"}, workflows...)...); err != nil {
		t.Error(err)
	}
}

// With go-version-file, setup-go would install exactly the patch that go.mod names.
func TestWorkflowsUseTheNewestPatchOfGo(t *testing.T) {
	module, err := os.ReadFile("../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	minor := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindSubmatch(module)[1]
	for _, file := range workflows {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		setups := strings.Count(string(data), "actions/setup-go@")
		for _, want := range []string{"go-version: " + string(minor) + ".x", "check-latest: true"} {
			if n := strings.Count(string(data), want); n == 0 || n != setups {
				t.Errorf("%s: %d of %d setups of Go have %q", file, n, setups, want)
			}
		}
	}
}

func TestGitIgnoresTheSigningKey(t *testing.T) {
	if err := run("../..", nil, "git", "check-ignore", "--quiet", "signing-key.pem"); err != nil {
		t.Error(err)
	}
}
