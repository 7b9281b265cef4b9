//go:build e2e

package released_test

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// namedKeys is enough for a learned pattern.
const namedKeys = 40

// lockNames locks keys that end in different names.
func (all servers) lockNames(t *testing.T, prefix string) {
	config := client.Config{Name: "web-1 shop"}
	for _, n := range all {
		config.Addrs = append(config.Addrs, n.Addr)
	}
	broker, err := client.New(config)
	check(t, err)
	defer broker.Close()
	for i := range namedKeys {
		ticket, err := broker.Acquire(t.Context(), fmt.Sprintf("%s%c%c", prefix, 'g'+i/10, 'g'+i%10), testenv.Patience, time.Minute, 0)
		check(t, err)
		ticket.Release(t.Context())
	}
}

// savedRows returns the JSON of the rows in a node's file .requests, as far as that has been written.
func savedRows(t *testing.T, n *testcluster.Node) string {
	file, err := os.Open(filepath.Join(n.DataDir, ".requests"))
	if err != nil {
		return ""
	}
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	if err != nil {
		return ""
	}

	store, records := requests.New(), json.NewDecoder(unpacked)
	var record struct{ Requests json.RawMessage }
	for records.Decode(&record) == nil {
		check(t, store.Merge(record.Requests))
	}
	rows, err := json.Marshal(store.Report(requests.Query{From: time.Now().Add(-time.Hour), To: time.Now()}).Rows)
	check(t, err)
	return string(rows)
}

func TestRequestCountsSurviveAMixedClusterAndARollback(t *testing.T) {
	t.Parallel()
	all, current, old := newCluster(t, t.TempDir()), testenv.Program(t), released.Program(t, released.Latest)
	launch(all[0], current)
	all[1:].start(old)
	rowOf := func(prefix string) string { return fmt.Sprintf(`"pattern":"%s*","program":"web-* shop"`, prefix) }
	prefixes := []string{"new:", "old:"}
	for from, prefix := range prefixes {
		all.lead(t, from)
		all.lockNames(t, prefix)
		next := all[1-from]
		testenv.Await(t, "the counts to reach "+next.ID, func() bool {
			return strings.Contains(savedRows(t, next), rowOf(prefix))
		})
		all.lead(t, 1-from)
		all.awaitAdmin(t, rowOf(prefix), "profile", "--json")
	}

	// Only the file that today's program has written remains.
	for _, n := range all {
		n.Stop()
	}
	for _, n := range all[1:] {
		check(t, os.RemoveAll(filepath.Join(n.DataDir, ".requests")))
	}
	all.start(old)
	all.lead(t, 0)
	for _, prefix := range prefixes {
		all.awaitAdmin(t, rowOf(prefix), "profile", "--json")
	}
}
