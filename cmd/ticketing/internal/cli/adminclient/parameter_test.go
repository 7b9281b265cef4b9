package adminclient

import (
	"testing"

	"github.com/ticketing-io/ticketing/admin/answer"
)

func TestAnUnknownParameterIsRecognizedInEachVersion(t *testing.T) {
	for p, want := range map[*answer.Problem]bool{
		{Message: "any words", UnknownParameter: "now"}: true,
		{Message: `unknown parameter: "now"`}:           true, // as version 0.10.0 says it
		{Message: `unknown parameter: "key"`}:           false,
	} {
		if got := IsUnknownParameter(p, "now"); got != want {
			t.Errorf("%+v: got %v", *p, got)
		}
	}
}
