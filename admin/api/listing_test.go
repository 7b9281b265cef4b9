package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// share adds holders to a shared key, and returns their session.
func (w *world) share(key string, holders int) *service.Session {
	c, _ := w.session()
	for i := range holders {
		fields := &wire.Fields{Claim: wire.Claim{1, byte(i), byte(i >> 8)}, Attempt: 1, Options: wire.Options{Slots: uint64(holders)}}
		w.service.Acquire(c, service.Acquire{Key: key, Lease: 4 * time.Minute, Ext: fields})
	}
	return c
}

func TestPagesOfHoldersSkipNoneWhileEarlierOnesLeave(t *testing.T) {
	w := newWorld(t)
	c := w.share("pool", 2*holderRows+1)
	all, _ := w.service.Holders("pool", 0, 3*holderRows)
	var got, want []string
	for _, k := range all {
		want = append(want, decimal(k.Token))
	}
	for after := ""; ; {
		var page apitypes.KeyDetails
		w.get("/key?key=pool&after_holder="+after, &page)
		for _, h := range page.Holders {
			got = append(got, h.Token)
		}
		if after == "" { // also the grant that the cursor names
			w.service.Release(c, "pool", all[0].Token)
			w.service.Release(c, "pool", all[holderRows-1].Token)
		}
		after = page.NextHolder
		if after == "" {
			break
		}
	}
	if len(want) != 2*holderRows+1 || !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

var cursorField = regexp.MustCompile(`"next(?:_holder)?":("[^"]+")`)

// readAll requests all pages of a listing. It decodes only their cursors, so that the server's work dominates.
func (w *world) readAll(path, cursor string) {
	for query := ""; ; {
		answer := w.as(access.Viewer, http.MethodGet, path+query, "")
		if answer.Code != http.StatusOK {
			w.t.Fatalf("%s: got %d %s", path, answer.Code, answer.Body)
		}
		body := answer.Body.Bytes()
		found := cursorField.FindSubmatch(body[max(0, len(body)-300):])
		if found == nil {
			return
		}
		var next string
		if err := json.Unmarshal(found[1], &next); err != nil {
			w.t.Fatal(err)
		}
		query = "&" + cursor + "=" + url.QueryEscape(next)
	}
}

// BenchmarkListings reads whole listings as the commands do. The time per row must not grow with the rows.
func BenchmarkListings(b *testing.B) {
	for _, rows := range []int{1_000, 10_000} {
		w := newWorld(b)
		c, _ := w.session()
		for i := range rows {
			w.runJob(fmt.Sprint("job-", i), lock.Succeeded)
			w.acquire(c, fmt.Sprint("order/", i), 0)
		}
		w.share("pool", rows)
		for _, listing := range []struct{ name, path, cursor string }{
			{"jobs", "/jobs?sort=key&limit=200", "after"},
			{"jobs_by_state", "/jobs?limit=200", "after"},
			{"keys", "/keys?limit=500", "after"},
			{"holders", "/key?key=pool", "after_holder"},
			{"usage", "/usage", ""},
		} {
			b.Run(fmt.Sprint(listing.name, "/", rows), func(b *testing.B) {
				for b.Loop() {
					w.api.locks.forgetUsage()
					w.readAll(listing.path, listing.cursor)
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*rows), "ns/row")
			})
		}
	}
}
