package main

import "testing"

func TestTheReleaseWorkflowIsValid(t *testing.T) {
	if err := run(".", nil, "go", "tool", "actionlint", "../../.github/workflows/release.yml"); err != nil {
		t.Error(err)
	}
}
