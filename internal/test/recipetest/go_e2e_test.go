//go:build e2e && linux

package recipetest

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func init() {
	const dir = "client/fence/fencetest/recipes"
	for name, heading := range map[string]string{"robfig-cron": "robfig/cron", "gocron": "gocron"} {
		register(recipe{name: name, language: "go", heading: heading, sources: []string{dir + "/main.go"},
			prepare: func(t *testing.T) program { return program{command: []string{testenv.GoProgram(t, dir), name}} },
		})
	}
}
