package adminclient

import (
	"fmt"
	"testing"

	"github.com/ticketing-io/ticketing/admin/answer"
)

func TestProblemsDoNotDependOnTheirWording(t *testing.T) {
	p := answer.Problem{Code: answer.NotFound, Message: "other words", UnknownRoute: true, RemovedNode: "c"}.WithHint("No effect.", "Wait.")
	if effect, remedy := HintParts(p); effect != "No effect." || remedy != "Wait." || p.Hint != "No effect. Wait." {
		t.Errorf("got %q and %q for the hint %q", effect, remedy, p.Hint)
	}
	if !IsUnknownRoute(p) {
		t.Error("the route counts as known")
	}
	if err := fmt.Errorf("ask: %w", p); !IsRemoved(err, "c") || IsRemoved(err, "a") {
		t.Error("the wrong node counts as removed")
	}
}
