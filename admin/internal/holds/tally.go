package holds

import (
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// chartParts is into how many parts a chart divides the range.
const chartParts = 60

// partAt returns the part of a span's chart that is nearest to a time.
func partAt(s apitypes.Span, at units.Millis) int64 {
	return min(max(0, int64((at-s.From)*chartParts/max(1, s.Length()))), chartParts-1)
}

// use is a hold or a failed request.
type use struct {
	apitypes.Span
	client, key string
	wait        Wait          // before a hold
	within      apitypes.Span // the summary's range
}

// Tally says when some holds or requests happened, and whose they were.
type Tally struct {
	apitypes.Span
	Count    int             `json:"count"`
	Chart    [chartParts]int `json:"chart"`
	Clients  int             `json:"clients"`
	Client   string          `json:"client"`    // the most frequent of those that are counted
	Key      string          `json:"key"`       // the most frequent, if one has a majority
	KeyCount int             `json:"key_count"` // a lower bound

	clients map[string]int
	votes   int // for Key, less those for other keys
}

func (t *Tally) add(u *use) {
	if t.Count == 0 {
		t.Span, t.Client, t.clients = u.Span, u.client, map[string]int{}
	}
	t.Count++
	t.From, t.To = min(t.From, u.From), max(t.To, u.To)
	for part := partAt(u.within, u.From); part <= partAt(u.within, u.To); part++ {
		t.Chart[part]++
	}
	t.countClient(u.client)
	t.vote(u.key)
}

func (t *Tally) countClient(client string) {
	count, isKnown := t.clients[client]
	if !isKnown && len(t.clients) == maxNames {
		return
	}
	t.clients[client] = count + 1
	t.Clients = len(t.clients)
	if count+1 > t.clients[t.Client] {
		t.Client = client
	}
}

// vote is the Boyer-Moore majority vote, which needs no memory for each key.
func (t *Tally) vote(key string) {
	switch {
	case key == t.Key:
		t.KeyCount++
		t.votes++
	case t.votes > 0:
		t.votes--
	default:
		t.Key, t.KeyCount, t.votes = key, 1, 1
	}
}
