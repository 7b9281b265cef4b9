package recent

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

const (
	// A healthy client sometimes abandons a handshake, for example when it exits. So that is a problem only if it happened
	// minAbandoned times, and in minAbandonedSlots of abandonedWithin successive slots.
	minAbandoned      = 10
	minAbandonedSlots = 3
	abandonedWithin   = 12

	// A client's connections have piled up if they reached minPileUp, after growing in pileUpRises slots, by pileUpFactor.
	minPileUp    = 50
	pileUpRises  = 3
	pileUpFactor = 3
	// A count that grows by more than suddenFactor in its last two increases isn't a leak. A filling pool or a reconnect causes that.
	suddenFactor = 5
)

const (
	invalidToken    = "Clients were rejected for an invalid client token"
	failedHandshake = problems.FailedHandshake
	connectionLimit = "Clients were turned away at a connection limit"
	invalidRequest  = "Clients were disconnected for an invalid request"
)

// failureTexts has the headline for each reason that counts as a failure.
var failureTexts = map[server.CloseReason]string{
	server.ClosedAuth: invalidToken, server.ClosedRevoked: invalidToken,
	server.ClosedTLS: failedHandshake, server.ClosedHandshake: failedHandshake, server.ClosedHandshakeTimeout: failedHandshake,
	server.ClosedLimit: connectionLimit, server.ClosedDisplaced: connectionLimit,
	server.ClosedOp: invalidRequest, server.ClosedRequest: invalidRequest, server.ClosedLine: invalidRequest,
	server.ClosedLease: invalidRequest, server.ClosedKey: invalidRequest,
	server.ClosedSlow:   "Clients were disconnected because they didn't read their responses",
	server.ClosedSilent: "Clients were disconnected because they sent nothing until their locks expired",
}

// distrustErrors are what the server sees of a client that rejects its certificate. OpenSSL's alert can't be decrypted.
var distrustErrors = []string{
	"local error: tls: bad record MAC", "remote error: tls: bad certificate",
	"remote error: tls: unknown certificate", "remote error: tls: unknown certificate authority",
}

// Failure counts the connections of one client that failed in the same way.
type Failure struct {
	Client string             `json:"client"` // as it claims; empty if it didn't get that far
	Host   string             `json:"host"`   // empty for the clients beyond slotFailures
	HTTP   bool               `json:"http,omitempty"`
	Reason server.CloseReason `json:"reason"`
	Error  string             `json:"error,omitempty"`
	Count  int                `json:"count"`
	From   units.Millis       `json:"from_ms"`
	To     units.Millis       `json:"to_ms"`

	// These are only in a sum of slots.
	Nodes []string `json:"nodes,omitempty"`
	slots []int64  // the numbers of those in which the node ran without a stall
}

type failureID struct {
	client, host, err string
	http              bool
	reason            server.CloseReason
}

func (f *Failure) id() failureID { return failureID{f.Client, f.Host, f.Error, f.HTTP, f.Reason} }

func (f *Failure) add(other *Failure) {
	f.Count += other.Count
	f.From, f.To = min(f.From, other.From), max(f.To, other.To)
}

// isIncidental reports whether these are only occasional handshakes that their client gave up.
func (f *Failure) isIncidental() bool {
	isUnexplained := f.Error == "" || f.Error == hungUp || f.Reason == server.ClosedHandshakeTimeout
	if failureTexts[f.Reason] != failedHandshake || !isUnexplained {
		return false
	}
	wouldSayWhy := !f.HTTP && f.Error == hungUp // the lock port's libraries send an alert if they distrust the server
	if wouldSayWhy || f.Count < minAbandoned {
		return true
	}
	slots := slices.Compact(slices.Sorted(slices.Values(f.slots)))
	for i := minAbandonedSlots - 1; i < len(slots); i++ {
		if slots[i]-slots[i+1-minAbandonedSlots] < abandonedWithin {
			return false
		}
	}
	return true
}

func (f *Failure) who() string {
	switch {
	case f.Host == "":
		return "other clients"
	case f.Client != "": // anybody can claim a name, so it must not read like a part of the sentence
		return fmt.Sprintf("%q at %s", f.Client, f.Host)
	case f.HTTP:
		return "an HTTP client at " + f.Host
	}
	return "a TCP client at " + f.Host
}

// number is the same for the slots that the nodes ended together.
func (s *Slot) number() int64 { return int64(s.To / units.MillisOf(SlotTime)) }

// Failures adds up the failed connections, the most frequent first.
func (all Slots) Failures() []Failure {
	sums := []Failure{}
	places := map[failureID]int{}
	for _, s := range all {
		for _, f := range s.Failures {
			at, seen := places[f.id()]
			if seen {
				sums[at].add(&f)
			} else {
				at, places[f.id()] = len(sums), len(sums)
				sums = append(sums, f)
			}
			sums[at].Nodes = problems.Union(sums[at].Nodes, s.Node)
			slices.Sort(sums[at].Nodes)
			if s.Stall < time.Second {
				sums[at].slots = append(sums[at].slots, s.number())
			}
		}
	}
	slices.SortStableFunc(sums, func(a, b Failure) int { return cmp.Compare(b.Count, a.Count) })
	return sums
}

// failedClients returns one episode for each kind of failure.
func (all Slots) failedClients() (found []*problems.Episode) {
	groups := map[string][]Failure{}
	for _, f := range all.Failures() {
		headline, isKnown := failureTexts[f.Reason]
		if isKnown && !f.isIncidental() {
			groups[headline] = append(groups[headline], f)
		}
	}
	for headline, group := range groups {
		found = append(found, failureEpisode(headline, group))
	}
	return found
}

func failureEpisode(headline string, group []Failure) *problems.Episode {
	e, finding := problems.Detected("clients", "Connections failed", headline, "attempt")
	finding.Headline, finding.Link = headline, problems.PageLink{Text: "Show the clients", Page: "clients?show=failures"}
	total, clients, nodes := 0, map[string]int{}, []string{}
	for _, f := range group {
		e.Add(units.Span{From: f.From, To: f.To}, int64(f.Count))
		total += f.Count
		clients[f.who()] += f.Count
		nodes = problems.Union(nodes, f.Nodes...)
	}
	slices.Sort(nodes)
	finding.Where, finding.Who, finding.Summary = group[0].Host, group[0].Client, headline+"."
	if len(clients) > 1 {
		finding.Where, finding.Who = problems.Counted(len(clients), "client"), ""
	}
	finding.Links = []problems.PageLink{finding.Link}
	finding.Detail = fmt.Sprintf("%s by %s failed", problems.Counted(total, "attempt"), problems.List(problems.ByCount(clients)))
	switch {
	case len(nodes) == 1:
		finding.Detail += " on node " + nodes[0]
	case len(nodes) > 1:
		finding.Detail += " on nodes " + problems.List(nodes)
	}
	switch main := group[0]; {
	case slices.Contains(distrustErrors, main.Error) && main.Reason == server.ClosedTLS:
		finding.Detail += ". The client probably rejected the server's certificate, so check its CA and the host name that it uses"
	case main.Error == hungUp && main.Reason == server.ClosedTLS:
		finding.Detail += ". The client closed the connection without saying why. Clients do that if the server is too slow," +
			" and Node.js also if it rejects the server's certificate"
	case main.Error != "":
		finding.Detail += ". The most common error was: " + main.Error
	}
	finding.Detail += "."
	return e
}

// Peak is the most connections that a client had on all nodes together.
type Peak struct {
	Count int          `json:"count"`
	At    units.Millis `json:"at_ms"`

	// These describe the growth that led to it.
	began        units.Millis
	first, rises int
	before       [2]int // the counts before the last two rises, the earlier one first
}

// Peaks returns the peaks of the clients that had the most connections.
func (all Slots) Peaks() map[string]Peak {
	sums := map[int64]map[string]int{}
	for _, s := range all {
		if sums[s.number()] == nil {
			sums[s.number()] = map[string]int{}
		}
		for client, n := range s.Open {
			sums[s.number()][client] += n
		}
	}

	peaks, growing := map[string]Peak{}, map[string]Peak{}
	for _, number := range slices.Sorted(maps.Keys(sums)) {
		at := units.Millis(number * SlotTime.Milliseconds())
		for client, n := range sums[number] {
			p, seen := growing[client]
			switch {
			case !seen || n <= p.first || 2*n < p.Count:
				p = Peak{Count: n, At: at, began: at, first: n}
			case n > p.Count:
				p.before = [2]int{p.before[1], p.Count}
				p.Count, p.At, p.rises = n, at, p.rises+1
			}
			growing[client] = p
			if p.Count > peaks[client].Count {
				peaks[client] = p
			}
		}
	}
	return peaks
}

// piledUpConnections returns one episode for all clients whose connections kept growing.
func (all Slots) piledUpConnections() []*problems.Episode {
	e, finding := problems.Detected("connections", "Connections piled up", "", "")
	peaks, counts := all.Peaks(), map[string]int{}
	for client, p := range peaks {
		keptGrowing := p.rises >= pileUpRises && p.Count >= pileUpFactor*p.first
		cameAtOnce := p.Count > suddenFactor*p.before[0]
		if keptGrowing && !cameAtOnce && p.Count >= minPileUp {
			e.Add(units.Span{From: p.began, To: p.At}, 0)
			counts[client] = p.Count
		}
	}
	if len(counts) == 0 {
		return nil
	}
	var growths []string
	for _, client := range problems.ByCount(counts) {
		growths = append(growths, fmt.Sprintf("from %d to %d for %s", peaks[client].first, counts[client], client))
	}
	finding.Headline = problems.Counted(len(counts), "client") + " kept opening more connections"
	finding.Detail = "Open connections grew " + problems.List(growths) + "."
	finding.Where, finding.Summary = problems.ByCount(counts)[0], finding.Detail
	finding.Link = problems.PageLink{Text: "Show the clients", Page: "clients"}
	finding.Links = []problems.PageLink{finding.Link}
	return []*problems.Episode{e}
}
