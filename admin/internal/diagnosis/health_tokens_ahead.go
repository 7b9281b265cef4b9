package diagnosis

import (
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
)

// kindTokensAhead marks the advisory about fencing tokens that are ahead of the clock.
const kindTokensAhead = "tokens_ahead"

// maxQuietLead is how far the tokens may be ahead without a notice, because the clocks of members differ a little. It
// is less than the wait before a return to a copy.
const maxQuietLead = time.Minute

const hintTokensAhead = "A server has run with a fast clock, or this clock is slow: check the clocks. Locks work, and their tokens still rise. " +
	"But until then, tokens can repeat or fall if you return to a snapshot of the disks, or empty a data directory without keeping .granted."

// addTokensAhead adds an advisory while the fencing tokens are ahead of this node's clock. It is not a warning, because
// that would fail "status --strict" for up to years, and nobody could end it.
func (s *Server) addTokensAhead(h *apitypes.Health) {
	st := &s.State
	lead := st.TokenTime.Sub(s.Now)
	if lead <= maxQuietLead {
		return
	}

	whose := "the server"
	if st.Clustered {
		whose = "node " + st.ID
	}
	message := fmt.Sprintf("the fencing tokens are %v ahead of the clock of %s, which catches up at %s UTC",
		lead.Round(time.Second), whose, st.TokenTime.UTC().Format(time.DateTime))
	h.Advisories = append(h.Advisories, apitypes.Notice{
		Name: kindTokensAhead, Kind: kindTokensAhead, Message: message, Hint: hintTokensAhead, Topic: explain.TokensAhead,
	})
}
