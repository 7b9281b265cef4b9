//go:build e2e

package web

import (
	"os/exec"
	"testing"
)

func TestModulesWithNode22(t *testing.T) {
	node, err := exec.LookPath("../build/node22/bin/node")
	if err != nil {
		t.Skip("needs Node 22 in build/node22, where .ci/install puts it if micromamba is installed")
	}
	testModules(t, node)
}
