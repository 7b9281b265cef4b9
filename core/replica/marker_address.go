package replica

import (
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/markerfile"
)

// A single server without a configuration file uses the marker file of its address, whatever its data directory is. So
// it waits if its data is not what the address served last. Developers and test suites change directories all the time,
// so each record also says whether its server may have left a lock behind.
//
// Invariant: a record of an idle stop never ends a wait that the default directory's own record demands. A failed
// write can leave that record standing, and must not make the default directory less safe.

// serverState is what a server has last recorded about itself in the marker file of an address.
type serverState string

const (
	stateBusy serverState = "busy" // it runs, has crashed, or has stopped while a client could have a lock
	stateIdle serverState = "idle" // it has stopped cleanly, with no lock held and no grace period running
)

func stateFor(file markerfile.File, m marker) serverState {
	switch {
	case file.DefaultDir == "":
		return ""
	case m.isIdle:
		return stateIdle
	}
	return stateBusy
}

// isIdle reports whether a sole voter that has stopped is sure that no client has a lock.
func (ri *raftInstance) isIdle() (isIdle bool) {
	if !ri.hasRecovered.Load() {
		return false
	}
	ri.r.view(func(m *lock.Machine) {
		_, isInGracePeriod := m.GraceUntil()
		isIdle = m.Held() == 0 && !isInGracePeriod
	})
	return isIdle
}

// followLastServer compares the data with what this server's address has served last. The note and the marker must be
// loaded, and the node must not run yet.
func (r *Replica) followLastServer() {
	file, _ := r.opts.Marker.(markerfile.File)
	if file.DefaultDir == "" {
		return
	}
	data, err := file.Read()
	if err != nil {
		return // the marker that was loaded still applies
	}
	records, rank := decodeMarkerRecords(data), r.note.rank()

	predecessors := records.predecessorsOf(file.Server)
	areIdle := len(predecessors) > 0
	for _, last := range predecessors {
		areIdle = areIdle && last.State == stateIdle
		// Ranks follow the clock, so data that has just served at another address has a higher one. A directory that
		// was only moved has the same. Without a state, 0.11.0 may have served this data here since, and left no
		// record.
		isOtherData := last.DataDir != file.Server.DataDir && last.Marker.Rank != rank
		if isOtherData && last.State != "" && r.note.HadState {
			r.marker.Rank = max(r.marker.Rank, rank+1)
		}
	}

	lostDefaultDir := slices.ContainsFunc(records.Servers, func(record markerRecord) bool {
		isOwn := record.DataDir == file.Server.DataDir
		return isOwn && record.DataDir == file.DefaultDir && record.Marker.Rank > rank
	})
	r.followsIdleStop.Store(areIdle && !lostDefaultDir)
}

// predecessorsOf returns the records of the last servers that had clients of the given one. Only a server on all
// interfaces can have several.
func (rs markerRecords) predecessorsOf(server markerfile.Server) (last []markerRecord) {
	for _, record := range rs.Servers {
		if server.SharesClients(record.Server) {
			isReplaced := func(earlier markerRecord) bool { return record.SharesClients(earlier.Server) }
			last = slices.DeleteFunc(last, isReplaced)
			last = append(last, record)
		}
	}
	return last
}
