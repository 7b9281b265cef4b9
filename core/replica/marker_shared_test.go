package replica

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/markerfile"
)

var (
	productionServer = markerfile.Server{Config: "/etc/ticketing.toml", DataDir: "/srv/locks", Listen: ":1"}
	drillServer      = markerfile.Server{Config: "/etc/drill.toml", DataDir: "/srv/drill", Listen: ":2"}
)

// markerAt returns the marker of a single server after some restores.
func markerAt(rank uint64) marker {
	return marker{Format: markerFormat, Node: singleID, Origin: 1, Life: rank, Rank: rank, Skipped: rank * lock.TokenJump}
}

func withRecord(data []byte, server markerfile.Server, m marker) []byte {
	records := decodeMarkerRecords(data)
	records.put(markerRecord{Server: server, Marker: m})
	return records.encode()
}

// afterDrill returns a file in which production has rank 1 and the drill has rank 2.
func afterDrill() []byte {
	return withRecord(withRecord(nil, productionServer, markerAt(1)), drillServer, markerAt(2))
}

func wantMarker(t *testing.T, data []byte, server markerfile.Server, want marker) {
	t.Helper()
	if got := decodeMarkerRecords(data).markerOf(server, singleID); !got.equal(want) {
		t.Fatalf("%+v: got %+v, want %+v, from\n%s", server, got, want, data)
	}
}

func TestEachServerHasOneRecord(t *testing.T) {
	data := afterDrill()
	wantMarker(t, data, productionServer, markerAt(1))
	data = withRecord(data, productionServer, markerAt(3))
	wantMarker(t, data, productionServer, markerAt(3))
	wantMarker(t, data, drillServer, markerAt(2))
	if n := len(decodeMarkerRecords(data).Servers); n != 2 {
		t.Errorf("got %d records", n)
	}
}

func TestNewServerInheritsOnlyTheSkippedTokens(t *testing.T) {
	wantMarker(t, nil, drillServer, marker{})
	wantMarker(t, []byte("served\n"), drillServer, marker{Format: 1})
	wantMarker(t, withRecord(nil, productionServer, markerAt(1)), drillServer, marker{Format: markerFormat, Skipped: lock.TokenJump})
}

// For example, an admin restores with a copy of the configuration while a mount is missing, and a reboot brings back both.
func TestServerWithChangedSettingsKeepsItsMarkerBothWays(t *testing.T) {
	for _, changed := range []markerfile.Server{
		{Config: productionServer.Config, DataDir: "/new", Listen: ":3"},
		{Config: "/etc/new.toml", DataDir: productionServer.DataDir, Listen: ":3"},
		{Config: "/etc/new.toml", DataDir: "/new", Listen: productionServer.Listen},
	} {
		wantMarker(t, afterDrill(), changed, markerAt(1))
		wantMarker(t, withRecord(afterDrill(), changed, markerAt(3)), productionServer, markerAt(3))
	}
}

func TestReusingTheConfigurationOfARestoreKeepsItsRecord(t *testing.T) {
	for _, restore := range []markerfile.Server{
		{Config: drillServer.Config, DataDir: drillServer.DataDir, Listen: productionServer.Listen},
		{Config: drillServer.Config, DataDir: productionServer.DataDir, Listen: drillServer.Listen},
	} {
		data := withRecord(nil, productionServer, markerAt(1))
		data = withRecord(data, restore, markerAt(2))
		data = withRecord(data, drillServer, markerAt(3))
		wantMarker(t, data, productionServer, markerAt(2))
	}
}

func TestRecordOfAnotherNodeHidesNoMarker(t *testing.T) {
	other := markerAt(3)
	other.Node = "a"
	data := withRecord(afterDrill(), markerfile.Server{Config: "/etc/a.toml", Listen: productionServer.Listen}, other)
	want := markerAt(1)
	want.Skipped = other.Skipped
	wantMarker(t, data, productionServer, want)
	if got := decodeMarker(data); !got.equal(other) {
		t.Errorf("the summary line has %+v", got)
	}
}

func TestMarkerOf060AppliesWhicheverServerStartsFirst(t *testing.T) {
	want := markerAt(1)
	data := want.encode()
	wantMarker(t, data, productionServer, want)
	want.Skipped = markerAt(2).Skipped
	wantMarker(t, withRecord(data, drillServer, markerAt(2)), productionServer, want)
}

func TestVersion060ReadsTheStrictestMarker(t *testing.T) {
	grown := markerAt(1)
	grown.Members = sampleMarker.Members
	if data := withRecord(markerAt(1).encode(), productionServer, grown); !bytes.HasPrefix(data, grown.encode()) {
		t.Errorf("one server: got %s", data)
	}
	if data := withRecord(afterDrill(), productionServer, grown); !bytes.HasPrefix(data, markerAt(2).encode()) {
		t.Errorf("two servers: got %s", data)
	}
}

// That version overwrites the start of the file, and can fail before it truncates the rest.
func TestWriteBy060OutranksTheRecords(t *testing.T) {
	data := afterDrill()
	copy(data, markerAt(3).encode())
	wantMarker(t, data, productionServer, markerAt(3))
}

func TestDamagedRecordsLeaveTheStrictestMarker(t *testing.T) {
	intact := afterDrill()
	for i := len(markerAt(2).encode()); i < len(intact)-1; i++ {
		damaged := bytes.Clone(intact)
		damaged[i] ^= 1
		wantMarker(t, damaged, productionServer, markerAt(2))
		wantMarker(t, intact[:i], productionServer, markerAt(2))
	}
}

func TestFullMarkerFileLowersNoRank(t *testing.T) {
	data := withRecord(nil, productionServer, markerAt(9))
	for i := range uint64(5) {
		name := fmt.Sprint(i, strings.Repeat("x", markerfile.MaxSize/8))
		data = withRecord(data, markerfile.Server{Config: name, DataDir: name}, markerAt(i))
	}
	if len(data) > markerfile.MaxSize {
		t.Fatalf("the file has %d bytes", len(data))
	}
	wantMarker(t, data, productionServer, markerAt(9))
}

// shareMarker restarts a single server with its marker file in format 2, which has no records, and returns the file's path.
func (s *site) shareMarker() string {
	s.halt(0)
	path := filepath.Join(s.t.TempDir(), "has-served")
	data, err := s.options[0].Marker.Read()
	s.must(err, os.WriteFile(path, data, 0o600))
	s.options[0].Marker = markerfile.File{Path: path, Server: productionServer}
	s.boot(0)
	return path
}

func TestRestoreElsewherePausesOnlyTheSameServer(t *testing.T) {
	for server, isSame := range map[markerfile.Server]bool{drillServer: false, productionServer: true} {
		onSite(t, 1, func(s *site) {
			path := s.shareMarker()
			s.hold(1)
			var backup bytes.Buffer
			s.must(s.leader(s.t).SaveSnapshot(s.t.Context(), &backup))
			s.halt(0)
			production := s.options[0]

			s.options[0].DataDir = s.t.TempDir()
			s.options[0].Marker = markerfile.File{Path: path, Server: server}
			s.boot(0)
			s.must(s.leader(s.t).RestoreSnapshot(s.t.Context(), &backup, true))
			s.hold(1)
			s.halt(0)

			s.options[0] = production
			s.boot(0)
			st := s.leader(s.t).Status()
			pauses := st.GracePeriod > 0
			skips := st.Next > s.highest
			if pauses != isSame || skips != isSame || st.Undone.Recent() != isSame {
				s.t.Errorf("after a restore by %s: got %+v", server.Config, st)
			}
		}, oneSegment, func(o *Options) { o.Marker = new(memoryNotes) })
	}
}
