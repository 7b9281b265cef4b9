package api

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"reflect"
	"time"

	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/diskspace"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/runs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
	"github.com/ticketing-io/ticketing/telemetry/requests"
	"github.com/ticketing-io/ticketing/telemetry/share"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

// Locks is the part of service.Service that the API uses.
type Locks interface {
	Key(key string) service.Key
	Queue(key string, skip, most int) (list []service.Waiter, total int)
	Longest(most int) []service.LongWait
	WaitGraph(atLeast time.Duration) *service.WaitGraph
	WaitsOf(matches func(lock.Holder) bool, most int) []service.LongWait
	LongestHeld(most int) []service.Key
	Stats() service.Stats
	DropWaiter(key string, id uint64) error
	ForceRelease(key string, token uint64, done func(released bool, err error))
	Evict(key string, token uint64) (service.Eviction, error)
	Evicts(key string, token uint64) bool
	Open(sink service.Sink, holder lock.Holder) *service.Session
	Acquire(c *service.Session, a service.Acquire)
	Leave(c *service.Session)
	Exempt(c *service.Session)
	EachKey(each func(service.Key))
	Holders(key string, skip, limit int) (list []service.Key, total int)
	HoldersAfter(key string, token uint64, skip, limit int) (list []service.Key, total int)
	Deadlocks() []service.Deadlock

	Jobs() []*lock.Job
	Job(key string) *lock.Job
	ResetJob(key string, forget bool, done func(error))
	ForgetMachine(key, host string, isOwn bool, done func(error))
	Stop(key string, token uint64, by, reason string, pause time.Duration, done func(error))
	PauseUnlessLonger(key string, d, mayShorten time.Duration, by, reason string, done func(error))
	Resume(key string, done func(error))
}

// Board is the part of board.Board that the API uses.
type Board interface {
	// Look returns the status of all jobs. The caller must not change the list.
	Look() []*jobs.Status
	Past(key string) jobs.Past
}

// Connections is the part of node.Clients that the API uses.
type Connections interface {
	OpenConnections() []server.Connection
	ClosedConnections() []server.ClosedConnection
	Stats() server.Stats
	CloseConnection(id uint64) bool
	// ConnectionLimit returns the sum of the limits of the lock port and the HTTP API.
	ConnectionLimit() int
}

// Node is the part of node.Node that the API uses.
type Node interface {
	State() node.State
	Draining() bool
	Drain(ctx context.Context)
	Members() []replica.MemberState
	Cuts() []replica.Cut
	Strangers() []replica.Stranger
	AddMember(ctx context.Context, who replica.Member) error
	PromoteMember(ctx context.Context, id string) error
	RemoveMember(ctx context.Context, id string) error
	TransferLeadership(ctx context.Context, id string) error
	SaveSnapshot(ctx context.Context, w io.Writer) error
	RestoreSnapshot(ctx context.Context, r io.Reader, waive bool) error
}

// Raft is the raft state of a cluster node.
type Raft struct {
	Last, Commit, Applied uint64
	LastContact           time.Duration
	Voters, Quorum        int
}

// Config has the dependencies of an API. Each area of routes sees Common and its own part.
//
// New fails if a field is nil, unless it has the tag api:"optional".
type Config struct {
	Common
	LockConfig
	HistoryConfig
	ClusterConfig
	SettingsConfig
	StatusConfig

	// Feed handles the WebSocket.
	Feed http.Handler
}

// Common has the dependencies that several areas use.
type Common struct {
	Locks       Locks
	Board       Board
	Connections Connections
	Node        Node
	Table       *table.Table
	Events      *events.Recorder
	Memory      share.Memory
	Runs        *runs.Store
	Requests    *requests.Store
	Problems    *problems.Store
	Vitals      *recent.Store
	Stuck       *stuck.Detector
	Logger      *slog.Logger
	Version     string

	// Namespaces returns the namespaces, sorted by prefix.
	Namespaces func() []apitypes.Namespace
	// LogURL returns the template of admin.log_url, or "".
	LogURL func() string
	// Ask sends a GET request to another node and decodes its answer. It is only called in a cluster.
	Ask func(ctx context.Context, to replica.Member, path string, query url.Values, into any) error

	// Audit is nil if the audit log is not configured. Actions are then rejected.
	Audit *audit.Log `api:"optional"`
	// Bundles applies bundles. It is nil in a server without a configuration to manage, which rejects them.
	Bundles Bundles `api:"optional"`
	// Appliance is nil on other machines.
	Appliance Appliance `api:"optional"`
	// Update verifies an update of the appliance and stores it for installation. It is nil on other machines.
	Update func(io.Reader) error `api:"optional"`
}

// LockConfig has the dependencies of the routes about locks and clients.
type LockConfig struct {
	// Refused returns the number of rejected acquires by reason (service.Refusal).
	Refused func() map[string]uint64
	// TotalsSince returns the time from which Refused and Namespaces count.
	TotalsSince func() time.Time
	// Post sends an action to another node. It is only called in a cluster.
	Post func(ctx context.Context, to replica.Member, path string, body []byte) error
	// Attend keeps the session of a long-lived request active (access.Access.Attend).
	Attend func(context.Context) (ended <-chan struct{}, leave func())
}

// HistoryConfig has the dependencies of the routes about the past.
type HistoryConfig struct {
	Contention *contention.Profile
	// RemovedMembers returns the IDs of former nodes (node.Node.RemovedMembers).
	RemovedMembers func() []string
	// Traces is nil if tracing is disabled.
	Traces Traces `api:"optional"`
}

// ClusterConfig has the dependencies of the routes about nodes and backups.
type ClusterConfig struct {
	// Finalize raises the feature level (node.Node.Finalize).
	Finalize func(context.Context) error
	// Waive accepts a start on an empty data directory (node.Node.WaiveGracePeriod).
	Waive func() error
	// DiskSpace returns the last measurement of the data directory's disk.
	DiskSpace func() diskspace.Reading
	// Raft is nil on a single server.
	Raft func() Raft `api:"optional"`
	// BackupLog records when backups are stored. It is nil if the locks are only in memory.
	BackupLog *backups.Log `api:"optional"`
}

// SettingsConfig has the dependencies of the routes that show and change the configuration.
type SettingsConfig struct {
	// ConfigFile is the absolute path of the file that a reload reads, or "".
	ConfigFile string
	Settings   func() []apitypes.Setting
	Inventory  func() inventory.Inventory
	// Operator returns the certificate chain of a request from an operator, or nil.
	Operator func(context.Context) []*x509.Certificate
	// TestReceivers sends a test notification to a receiver, or to all for "". Its error is an *answer.Problem.
	TestReceivers func(ctx context.Context, name string) ([]apitypes.ReceiverTest, error)
	// Notified returns what a receiver of the webhook knows, or nil unless its version is greater than after.
	// With wasTested, a failed message is sent again at once.
	Notified func(receiver string, after int64, wasTested bool) json.RawMessage
	// Generator renders bundles. It is nil if the server can't.
	Generator Generator `api:"optional"`
	// Editor carries out changes from the console. It is nil if the server can't.
	Editor edit.Editor `api:"optional"`
}

// StatusConfig has the dependencies of the routes about health and problems.
type StatusConfig struct {
	// BackupDir is where the health looks for a backup after records were lost.
	BackupDir string
	Ready     func() error
	// ClusterName returns the name for the console's header, or "".
	ClusterName func() string
	// ConsoleURL returns where people open this node's console, without a final slash.
	ConsoleURL func() string
	// Disagreement returns the members whose credentials differ from this node's, and for how long any have.
	Disagreement func() (members []string, lasted time.Duration)
	// Receivers returns the webhook's receivers, and whether it has a heartbeat URL.
	Receivers func() (list []config.Receiver, heartbeat bool)
	// WebhookError returns the error of the last post, or joins a WebhookFailure for each failing receiver.
	WebhookError func() error
	// ExportFailure says why the last traces didn't reach the collector, or returns "".
	ExportFailure func() string
}

// missingFields returns the names of the required fields that are nil in a struct, and in those that it embeds.
func missingFields(v reflect.Value) (names []string) {
	for field, value := range v.Fields() {
		if field.Anonymous {
			names = append(names, missingFields(value)...)
		} else if isNil(value) && field.Tag.Get("api") != "optional" {
			names = append(names, field.Name)
		}
	}
	return names
}

// isNil also recognizes an interface that holds a nil pointer.
func isNil(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Interface:
		return v.IsNil() || isNil(v.Elem())
	case reflect.Pointer, reflect.Func:
		return v.IsNil()
	}
	return false
}
