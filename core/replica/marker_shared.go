package replica

import (
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/markerfile"
)

// Several servers can share a marker file, such as production and a restore drill. Its third line has a record for
// each markerfile.Server. Its second line is a summary of those records, and is all that a file of format 2 has.
//
// Invariant: the records count only while they match the summary. Otherwise the summary applies to every server.
// So damage to the records can cost a grace period, but leaves every server protected.

// sharedMarkerFormat is the format of a marker file with records.
const sharedMarkerFormat = 3

// markerRecord is the marker of one server.
type markerRecord struct {
	markerfile.Server
	Marker marker `json:"marker"`
	// State is empty, except in the marker file of an address. Version 0.11.0 drops it from all records when it writes.
	State serverState `json:"state,omitempty"`
}

// markerRecords is the content of a marker file.
type markerRecords struct {
	Format int `json:"format"`
	// Unowned applies to all servers without a record. It usually comes from format 2, which doesn't say who wrote it.
	// No server removes it, because the first one to start need not be its owner.
	Unowned marker `json:"unowned,omitzero"`
	// Servers is in the order of their last writes.
	Servers  []markerRecord `json:"servers"`
	Checksum string         `json:"checksum"`
}

func decodeMarkerRecords(data []byte) markerRecords {
	summary := decodeMarker(data)
	var records markerRecords
	isIntact := decodeMarkerLine(data, 3, &records, &records.Checksum)
	isUsable := isIntact && records.Format == sharedMarkerFormat && len(records.Servers) > 0
	if !isUsable || !records.summary().equal(summary) {
		return markerRecords{Unowned: summary}
	}
	return records
}

// encode needs at least one record.
func (rs markerRecords) encode() []byte {
	rs.Format = sharedMarkerFormat
	return append(rs.summary().encode(), encodeMarkerLine(&rs, &rs.Checksum)...)
}

// summary returns one marker that protects all servers in the file.
func (rs markerRecords) summary() marker {
	lastWriter := rs.Servers[len(rs.Servers)-1].Marker.Node
	return strictestMarker(lastWriter, rs.all()...)
}

func (rs markerRecords) all() []marker {
	markers := []marker{rs.Unowned}
	for _, record := range rs.Servers {
		markers = append(markers, record.Marker)
	}
	return markers
}

// markerOf returns the marker that applies to a server with the given node ID.
func (rs markerRecords) markerOf(server markerfile.Server, node string) marker {
	var own []marker
	for _, record := range rs.Servers {
		if server.MayBe(record.Server) {
			own = append(own, record.Marker)
		}
	}
	if len(own) > 0 {
		return strictestMarker(node, own...)
	}

	// A new server may replace any of the others, so its tokens start above theirs.
	others := strictestMarker(node, rs.all()...)
	return strictestMarker(node, rs.Unowned, marker{Format: others.Format, Skipped: others.Skipped})
}

// put replaces the record with exactly the same settings. One with other settings stays, because it may be all that
// another server knows about its address or data directory. If the file gets too large, the oldest records become unowned.
func (rs *markerRecords) put(record markerRecord) {
	rs.Servers = slices.DeleteFunc(rs.Servers, func(old markerRecord) bool { return old.Server == record.Server })
	rs.Servers = append(rs.Servers, record)
	for len(rs.Servers) > 1 && len(rs.encode()) > markerfile.MaxSize {
		oldest := rs.Servers[0].Marker
		rs.Unowned = strictestMarker(oldest.Node, rs.Unowned, oldest)
		rs.Servers = rs.Servers[1:]
	}
}

// strictestMarker returns the last of a node's markers with the highest rank. Of the others, including those of other
// nodes, it keeps only the most skipped tokens, and the fact that they exist.
func strictestMarker(node string, markers ...marker) (strictest marker) {
	for _, m := range markers {
		if m.Node == node && m.Rank >= strictest.Rank {
			strictest = m
		}
	}
	for _, m := range markers {
		strictest.Format = max(strictest.Format, m.Format)
		strictest.Skipped = max(strictest.Skipped, m.Skipped)
	}
	return strictest
}

// readOwnMarker returns the marker of a node. Only a markerfile.File is shared, and any other place has one plain marker.
func readOwnMarker(from Notes, node string) (marker, error) {
	data, err := from.Read()
	if file, isShared := from.(markerfile.File); isShared {
		return decodeMarkerRecords(data).markerOf(file.Server, node), err
	}
	return strictestMarker(node, decodeMarker(data)), err
}

// writeOwnMarker stores a marker, and keeps those of other servers.
func writeOwnMarker(to Notes, m marker) error {
	file, isShared := to.(markerfile.File)
	if !isShared {
		return to.Write(m.encode())
	}
	return file.Update(func(old []byte) []byte {
		records := decodeMarkerRecords(old)
		records.put(markerRecord{Server: file.Server, Marker: m, State: stateFor(file, m)})
		return records.encode()
	})
}
