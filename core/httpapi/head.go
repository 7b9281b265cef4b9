package httpapi

import "strings"

// headerName is one of the headers that the handler reads.
type headerName int

const (
	authorization headerName = iota
	contentType
	traceParent
	traceState
	origin
	fetchSite
	clusterRequired
	followed
	keepAlive
	sourceLocation
	errored
	gaveUp
	lossReason
	lossMillis
	idleMillis
	inTime
	headerCount
)

var headerNames = [headerCount]string{
	authorization: "Authorization", contentType: "Content-Type", traceParent: "Traceparent", traceState: "Tracestate",
	origin: "Origin", fetchSite: "Sec-Fetch-Site", clusterRequired: "Ticketing-Cluster", followed: identityHeader,
	keepAlive: "Ticketing-Keep-Alive", sourceLocation: "Ticketing-Source", errored: "Ticketing-Errored",
	gaveUp: "Ticketing-Gave-Up", lossReason: "Ticketing-Loss", lossMillis: "Ticketing-Loss-Ms",
	idleMillis: "Ticketing-Idle-Ms", inTime: "Ticketing-In-Time",
}

// head is all that the handler knows of a request's first line and headers, whichever parser has read them.
type head struct {
	method, path, host string
	headers            [headerCount]header
}

// header is a header of a request. The zero value is one that is missing.
type header struct {
	value string // the first one, but all of them for Tracestate, which W3C Trace Context allows to be split
	count int
}

// add notes a header, unless the handler ignores it.
func (h *head) add(name, value string) {
	for i, known := range &headerNames {
		if !isName(name, known) {
			continue
		}
		found := &h.headers[i]
		found.count++
		if found.count == 1 {
			found.value = value
		} else if headerName(i) == traceState {
			found.value += "," + value
		}
		return
	}
}

func (h *head) get(name headerName) string { return h.headers[name].value }

func (h *head) has(name headerName) bool { return h.headers[name].count > 0 }

// isName reports whether two ASCII names of headers are the same.
func isName(a, b string) bool { return len(a) == len(b) && strings.EqualFold(a, b) }
