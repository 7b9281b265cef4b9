//go:build e2e

package replica

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/markerfile"
)

// volume has the files of a data directory. Worlds share volumes, so a change makes a new one.
type volume map[string][]byte

// disks are the two places that a server writes to.
type disks struct {
	data   volume
	marker []byte
}

// host is a stopped machine.
type host struct {
	id string
	disks
	settings  markerfile.Server
	unmounted volume
	firstCopy volume // from after the first run
	liveCopy  disks  // from the last run, just before its first grant; empty if it had none

	hasCrashed     bool // at the end of the last run
	wasReinstalled bool // and has not served since
	mayBeOlder     bool // its data has come back, and has had no leader since
	recovers       bool // "ticketing recover" precedes the next run
	isRetired      bool // a recovery has left it out
	mistake        mistake
}

// change is the name of a step, and the IDs of the hosts to which it was applied.
type change struct{ step, ids string }

// world is everything that outlasts a run.
type world struct {
	steps   string
	changes []change // the steps, except for restarts
	now     time.Time
	hosts   []host
	backup  []byte

	hasLostLog bool // a node has exited because its log was damaged or gone

	// These fields record what clients have seen.
	highest   uint64 // token
	skipped   uint64 // the jumps in it
	holders   []leaseHolder
	hasPaused bool
}

func (w world) clone() world {
	w.hosts, w.holders = slices.Clone(w.hosts), slices.Clone(w.holders)
	return w
}

func (w *world) lacksData() bool {
	return !slices.ContainsFunc(w.hosts, func(h host) bool { return h.data.lastSegment() != "" })
}

// adminStep is something that an admin or a fault does to a stopped host.
type adminStep struct {
	name   string
	hosts  int // the size of the installations to which it applies; 0 for all
	change func(*host)
}

const recoverStep = "recover"

var rescueServer = markerfile.Server{Config: "/etc/rescue.toml", DataDir: "/srv/rescue", Listen: productionServer.Listen}

var adminSteps = []adminStep{
	{name: "restart"},
	{name: "remount", change: (*host).remount},
	{name: "stand in a copy", change: func(h *host) {
		h.unmounted = h.data
		h.returnTo(h.firstCopy)
	}},
	{name: "roll back the data", change: func(h *host) {
		if h.liveCopy.data == nil {
			return
		}
		h.returnTo(h.liveCopy.data)
		if h.hasCrashed {
			h.mistake = copyOfLastRun
		}
	}},
	{name: "roll back the host", change: func(h *host) {
		if h.liveCopy.data != nil {
			h.disks, h.mistake = h.liveCopy, noMarker
		}
	}},
	{name: "roll back to old data", change: func(h *host) {
		if h.liveCopy.data != nil {
			h.returnTo(h.liveCopy.data.aged())
		}
	}},
	{name: "copy old data with a wildcard", change: func(h *host) {
		h.returnToPart(func(name string) bool { return !strings.HasPrefix(name, ".") })
	}},
	{name: "copy an old log", hosts: 1, change: func(h *host) {
		h.returnToPart(func(name string) bool { return strings.HasPrefix(name, "log/") })
	}},
	{name: "roll back to an old host", change: func(h *host) {
		if h.liveCopy.data != nil {
			h.disks = disks{h.liveCopy.data.aged(), h.liveCopy.marker}
		}
	}},
	{name: "reinstall", change: func(h *host) {
		h.unmounted, h.disks, h.wasReinstalled = h.data, disks{}, true
	}},
	{name: "reset", change: func(h *host) {
		h.disks = disks{data: h.data.without(func(name string) bool { return name != grantedFile })}
		h.wasReinstalled = true
		if h.mayBeOlder {
			h.mistake = noMarker
		}
	}},
	{name: "discard", hosts: 1, change: func(h *host) {
		h.data = h.data.without(func(name string) bool { return name != grantedFile })
	}},
	{name: "lose the log", change: func(h *host) {
		h.data = h.data.without(func(name string) bool { return strings.HasPrefix(name, "log/") })
	}},
	{name: "tear the log", change: (*host).tearLog},
	{name: recoverStep, hosts: 3, change: func(h *host) { h.recovers = true }},
	{name: "switch the configuration", hosts: 1, change: (*host).switchConfiguration},
	{name: "drill and switch the configuration", hosts: 1, change: func(h *host) {
		drill := drillServer
		drill.Config = h.settings.Config
		rank := decodeMarker(h.marker).Rank + 1
		h.marker = withRecord(h.marker, drill, marker{Format: markerFormat, Node: singleID, Origin: 1, Life: 1, Rank: rank})
		h.switchConfiguration()
	}},
}

// after returns the world after a step on the hosts with these IDs. A step that changes nothing is left to "restart".
func (w world) after(step adminStep, ids string) (next world, isPossible bool) {
	next = w.clone()
	next.steps = strings.TrimSpace(fmt.Sprintf("%s %s on %s", w.steps, step.name, ids))
	if step.change == nil {
		return next, len(ids) == len(w.hosts)
	}
	next.changes = append(slices.Clone(w.changes), change{step.name, ids})
	for i, h := range w.hosts {
		if !strings.Contains(ids, h.id) {
			continue
		}
		if h.isRetired {
			return next, false
		}
		step.change(&next.hosts[i])
	}
	fits := step.hosts == 0 || step.hosts == len(w.hosts)
	return next, fits && !reflect.DeepEqual(next.hosts, w.hosts)
}

// remount swaps the data directory for the other one, which is empty at first.
func (h *host) remount() {
	other := h.unmounted
	h.unmounted = h.data
	h.returnTo(other)
}

func (h *host) returnTo(v volume) {
	h.data, h.mayBeOlder = v, v != nil
	if h.wasReinstalled && v != nil {
		h.mistake = noMarker
	}
}

// returnToPart replaces some files by those of last night's copy.
func (h *host) returnToPart(isReplaced func(name string) bool) {
	if h.liveCopy.data == nil {
		return
	}
	mixed := h.liveCopy.data.aged().without(func(name string) bool { return !isReplaced(name) })
	maps.Copy(mixed, h.data.without(isReplaced))
	h.returnTo(mixed)
}

// switchConfiguration changes between two configuration files with the same address, but different data directories.
func (h *host) switchConfiguration() {
	h.remount()
	if h.settings == productionServer {
		h.settings = rescueServer
	} else {
		h.settings = productionServer
	}
}

func (h *host) tearLog() {
	name := h.data.lastSegment()
	if name == "" {
		return
	}
	torn := bytes.Clone(h.data[name])
	torn[len(bytes.TrimRight(torn, "\x00"))-1] ^= 1
	h.data = maps.Clone(h.data)
	h.data[name] = torn
}

// lastSegment returns the name of the last file with log entries, or "".
func (v volume) lastSegment() (last string) {
	const header = 64
	for name, content := range v {
		if strings.HasSuffix(name, ".wal") && len(bytes.TrimRight(content, "\x00")) > header {
			last = max(last, name)
		}
	}
	return last
}

// aged returns the copy as it would be if it had been made the night before, and the server had been idle since.
func (v volume) aged() volume {
	record := decodeAliveRecord(v[aliveFile])
	record.At = record.At.Add(-12 * time.Hour)
	record.Term = math.MaxUint64 // or the log's recent entries would look like those of a later run
	v = maps.Clone(v)
	v[aliveFile] = record.encode()
	v["log/"+aliveFileInLog] = record.encode()
	return v
}

func (v volume) without(isLost func(name string) bool) volume {
	v = maps.Clone(v)
	maps.DeleteFunc(v, func(name string, _ []byte) bool { return isLost(name) })
	return v
}
