package forward

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

func TestAnswersPastTheLimitsAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := cluster(t, "n1", "n2")
		long := safedecodetest.Case{Name: "a long list", Text: "[" + strings.Repeat("0,", 500_000) + "0]", Error: safedecodetest.ManyEntries}
		for _, c := range append(safedecodetest.JSON(maxAnswer), long) {
			nodes["n2"].extra = func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, c.Text) }
			safedecodetest.Refused(t, c, 16<<20, func([]byte) error {
				return nodes["n1"].forward.Ask(t.Context(), peerOf("n2"), "/x/y", nil, new([][256]byte))
			})
		}
	})
}
