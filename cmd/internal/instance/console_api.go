package instance

import (
	"net/http"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/forward"
	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/internal/base/diskspace"
	"github.com/ticketing-io/ticketing/telemetry/share"
)

// apiConfig returns the dependencies of the admin API.
func (c *console) apiConfig(i *Instance, memory share.Memory, counted *clusterTotals) api.Config {
	n := i.node
	config := api.Config{
		Common: api.Common{
			Locks: n.Service(), Board: i.jobs, Connections: n.Clients(), Node: n, Table: c.table, Events: c.events,
			Memory: memory, Runs: i.stores.Runs, Requests: i.stores.Requests, Problems: i.stores.Problems,
			Vitals: &i.stores.Vitals, Logger: i.Logger, Version: i.fullVersion(), Ask: c.forward.Ask,
			Audit: c.audit, Bundles: i.Files, Appliance: i.Appliance, Update: i.Update, Stuck: i.stores.Stuck,
			Namespaces: func() []apitypes.Namespace { return i.namespaces(counted.current()) },
			LogURL:     func() string { return i.config.Load().Admin.LogURL },
		},
		LockConfig: api.LockConfig{
			TotalsSince: counted.since, Post: c.forward.Post, Attend: c.access.Attend,
			Refused: func() map[string]uint64 { return counted.current().Rejected },
		},
		HistoryConfig: api.HistoryConfig{Contention: i.stores.Profile, RemovedMembers: n.RemovedMembers},
		ClusterConfig: api.ClusterConfig{
			Finalize: n.Finalize, Waive: n.WaiveGracePeriod, BackupLog: i.backups,
			DiskSpace: func() diskspace.Reading { return *i.space.Load() },
		},
		SettingsConfig: api.SettingsConfig{
			ConfigFile: i.File, Operator: forward.Operator, Generator: i.Generator,
			TestReceivers: i.testReceivers, Notified: i.notifier.Ledger,
			Settings:  func() []apitypes.Setting { return settingsOf(i.config.Load()) },
			Inventory: func() inventory.Inventory { return i.inventory(c.access.Credentials()) },
		},
		StatusConfig: api.StatusConfig{
			BackupDir: backups.Dir, Ready: n.Ready, ClusterName: i.clusterName, ConsoleURL: i.notifier.consoleURL,
			Disagreement: i.disagreement, Receivers: i.receivers, WebhookError: i.notifier.LastError,
			ExportFailure: i.telemetry.ExportFailure,
		},
		// The hub reads the API, so it is created later.
		Feed: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { c.hub.ServeHTTP(w, r) }),
	}
	if i.NewEditor != nil {
		config.Editor = i.NewEditor(otherNodes{n, c}.call)
	}
	if ring := i.telemetry.Traces(); ring != nil {
		config.Traces = traces{ring}
	}
	if i.Node.Clustered() {
		config.Raft = func() api.Raft {
			st := n.ReplicaStats()
			return api.Raft{
				Last: st.Last, Commit: st.Commit, Applied: st.Applied, LastContact: st.LastContact,
				Voters: st.Voters, Quorum: st.Quorum,
			}
		}
	}
	return config
}
