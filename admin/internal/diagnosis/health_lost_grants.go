package diagnosis

import (
	"fmt"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/replica"
)

const (
	hintTypo = "Either the client sent a fencing token with a typo, which is harmless, or "
	hintEnd  = " The warning ends 24 hours after the last request."

	hintLostGrants = hintTypo +
		"the server has lost data through a restore, a recovery, an empty data directory or a rollback of its disk. " +
		"If data was lost, two holders may have overlapped, and jobs may have run twice. If you expected none of this, " +
		"check the data directory, and that this client has the right addresses." + hintEnd
	hintLostInMemory = hintTypo + "the server has lost its locks in a restart, because it keeps them in memory. " +
		"After a restart, two holders may have overlapped. To keep the locks, start it without --in-memory." + hintEnd
)

// addLostGrants adds an advisory if clients have recently asked any member for lost grants.
func (s *Server) addLostGrants(h *apitypes.Health) {
	st := &s.State
	sum := sumOfLostGrants(s.LostGrants)
	if sum.Count == 0 {
		return
	}

	hint := hintLostGrants
	if !st.Clustered && !st.Durable {
		hint = hintLostInMemory
	}
	n := apitypes.Notice{Kind: apitypes.KindLostGrants, Message: describeLostGrants(&sum, strconv.Quote(sum.Key)), Hint: hint}
	n.Name, n.Topic = apitypes.KindLostGrants, explain.LostGrants
	n.WithoutKeys = &apitypes.Notice{Kind: apitypes.KindLostGrants, Message: describeLostGrants(&sum, hiddenKey), Hint: hint}
	h.Advisories = append(h.Advisories, n)
}

func sumOfLostGrants(reports []*replica.LostGrants) (sum replica.LostGrants) {
	for _, r := range reports {
		if sum.Count == 0 || r.First.Before(sum.First) {
			sum.First = r.First
		}
		if r.Last.After(sum.Last) {
			sum.Last, sum.Key, sum.Client = r.Last, r.Key, r.Client
		}
		sum.Count += r.Count
	}
	return sum
}

func describeLostGrants(l *replica.LostGrants, key string) string {
	const layout = time.DateTime + " MST"
	last := fmt.Sprintf("at %s, for the key %s, from %q", l.Last.UTC().Format(layout), key, l.Client)
	if l.Count == 1 {
		return "lost grants: a request referred to a lock that the server has no record of, " + last
	}
	return fmt.Sprintf("lost grants: %d requests since %s referred to locks that the server has no record of; the last was %s",
		l.Count, l.First.UTC().Format(layout), last)
}
