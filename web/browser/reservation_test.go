package browser

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestAReservationShowsItsNoteAndItsEndAndIsReleasedAtOnce(t *testing.T) {
	t.Parallel()
	const note = "https://ci.example/42 <b>deploy</b>"
	s, tokens := startSingle(t)
	testenv.Run(t, "", nil, testenv.Program(t), "acquire", "staging", "--addr", s.Addr, "--for", "2h", "--note", note)
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	w.to("/keys")
	w.await(says("tr[data-key='staging']", "reserved"))
	w.keepScreenshot("reservation-keys")

	w.to("/key?key=staging")
	w.await(says("[data-reservation]", "Reserved for another"))
	w.awaitText(note)
	w.inspect("reservation-key", "")
	for _, untrue := range []string{"Renewed", "unless renewed", "disconnected", "Stop…"} {
		if strings.Contains(eval[string](w, "document.body.textContent"), untrue) {
			t.Errorf("the page says %q: %s", untrue, w.text())
		}
	}

	w.button("Force release…")
	w.awaitText("can only release it at once")
	w.keepScreenshot("reservation-release")
	w.fill(`dialog input[name="typed"]`, "staging")
	w.confirm("its pipeline died", "Release lock", `^Lock released\.$`)
}
