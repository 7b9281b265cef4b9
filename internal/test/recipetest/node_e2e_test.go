//go:build e2e && linux

package recipetest

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func init() {
	register(nodeRecipe("nestjs", "NestJS", "nestjs.ts", "dist/nestjs.js"))
	register(nodeRecipe("node-cron", "node-cron", "node-cron.mjs", "node-cron.mjs"))
}

func nodeRecipe(name, heading, source, script string) recipe {
	const dir = "clients/node/recipes"
	return recipe{
		name:      name,
		language:  "node",
		heading:   heading,
		sources:   []string{dir + "/" + source},
		eventLoop: true,
		prepare: func(t *testing.T) program {
			return program{command: []string{need.Tool(t, "node"), script}, dir: testenv.NodeProject(t, dir)}
		},
	}
}
