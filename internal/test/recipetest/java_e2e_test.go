//go:build e2e && linux

package recipetest

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func init() {
	register(javaRecipe("executor", "ScheduledExecutorService", "ExecutorRecipe"))
	register(javaRecipe("quartz", "Quartz", "QuartzRecipe"))
}

func javaRecipe(name, heading, class string) recipe {
	return recipe{
		name:     name,
		language: "java",
		heading:  heading,
		sources:  []string{"clients/java/src/test/java/recipes/" + class + ".java"},
		prepare: func(t *testing.T) program {
			// Logback would print Quartz's debug lines.
			return program{command: testenv.JavaTestProgram(t, "recipes."+class, "/logback/")}
		},
	}
}
