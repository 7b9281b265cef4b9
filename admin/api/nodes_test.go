package api

import (
	"context"
	"net/url"
	"reflect"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/diskspace"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

func TestNodesShowVersionDiskAndCertificate(t *testing.T) {
	w, now := newLeaderWorld(t), time.Now()
	w.other = `{"nodes": [{"id": "n2", "version": "v2", "space": {"free_bytes": 0, "low": true}}]}`
	ending := certs.Term{Use: "cluster_ca", NotBefore: now.AddDate(-5, 0, 0), NotAfter: now.AddDate(0, 1, 0)}
	shortLived := certs.Term{Use: "cluster", NotBefore: now, NotAfter: now.AddDate(0, 0, 1)}
	w.node.state.Facts = &facts.Facts{Certificates: []certs.Term{shortLived, ending}}
	w.api.DiskSpace = func() diskspace.Reading { return diskspace.Reading{Dir: "/data", Free: 1 << 30} }
	for age, longest := range map[time.Duration]time.Duration{0: 3 * time.Millisecond, 5 * time.Minute: time.Minute} {
		end := units.UnixMillis(now.Add(-age))
		syncs := recent.Timing{Count: 2, Total: longest + time.Millisecond, Longest: longest}
		w.api.Vitals.Add(recent.Slot{Node: "n1", From: end - 10_000, To: end, Syncs: syncs})
	}

	var got nodeList
	w.get("/nodes", &got)
	want := []nodeVitals{
		{
			ID: "n1", Version: "v1.2.3", Writes: &writesForm{Count: 2, Mean: 2, Longest: 3}, Space: &spaceForm{Free: 1 << 30},
			Certificate: &certificateForm{"ending", "cluster_ca", ending.NotAfter.UnixMilli()},
		},
		{ID: "n2", Version: "v2", Space: &spaceForm{IsLow: true}},
	}
	if !reflect.DeepEqual(got.Nodes, want) {
		t.Errorf("got %+v, want %+v", got.Nodes, want)
	}
}

func TestWhatANodeDoesNotSayIsUnknown(t *testing.T) {
	w := newLeaderWorld(t)
	w.api.Ask = func(context.Context, replica.Member, string, url.Values, any) error {
		return context.DeadlineExceeded
	}
	var got nodeList
	w.get("/nodes", &got)
	if want := (nodeVitals{ID: "n2", Error: "it did not answer"}); len(got.Nodes) != 2 || got.Nodes[1] != want {
		t.Errorf("got %+v, want %+v", got.Nodes, want)
	}
}
