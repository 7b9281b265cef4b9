//go:build e2e

package released_test

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The key is held, so a command that waited first would time out instead.
func TestTheLatestReleaseRefusesAReservationBeforeTheWait(t *testing.T) {
	t.Parallel()
	current := testenv.Program(t)
	single := newSingle(t, t.TempDir())
	single.start(released.Program(t, released.Latest))
	token := must(t, current, single.args("acquire", "k", "--lease", "250s", "--wait", "30s", "--note", "a lease")...)
	for _, line := range []string{"acquire k --for 2h --wait 20s", "renew k " + token + " --for 2h"} {
		words := strings.Fields(line)
		_, err := try(t, current, single.args(words[0], words[1:]...)...)
		if err == nil || !strings.Contains(err.Error(), "ticketing upgrade finalize") {
			t.Errorf("%s: got %v, want the step that enables reservations", line, err)
		}
	}
}
