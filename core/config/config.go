// Package config defines the settings of the server. Load reads them from flags, the
// environment and a TOML file, and reports everything that is wrong at once. To add a
// setting, add a field to Config.
package config

import (
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Ports besides wire.DefaultPort.
const (
	// DefaultAdminPort is the TCP port of the admin server and its console.
	DefaultAdminPort = 5280
	// DefaultClusterPort is the TCP port for the other nodes of a cluster.
	DefaultClusterPort = 5226
	// DefaultHTTPPort is the usual TCP port of the HTTP API for locks.
	DefaultHTTPPort = 5227
)

const (
	defaultHTTPConnections = 4096
	defaultHistory         = 64 // MiB
	defaultOutput          = 16 // MiB
)

// Values of Config.LogFormat.
const (
	LogText = "text"
	LogJSON = "json"
)

// Config is the configuration of one server. The tags of a field describe the setting: its key in
// the file, the placeholder for its value, whether a reload applies it, and its help. Flags,
// environment variables and docs/reference/SETTINGS.md follow from them.
type Config struct {
	Listen           string     `toml:"listen" value:"HOST:PORT" help:"address to listen on for clients; leave out the host, as in :5225, to listen on all interfaces"`
	Advertise        string     `toml:"advertise" value:"HOST:PORT" help:"address at which clients reach this cluster node; needed only if cluster.members doesn't list that address"`
	DataDir          string     `toml:"data_dir" value:"DIR" help:"directory in which a server that isn't part of a cluster stores its locks; defaults to a directory for its address and port below ~/.local/state/ticketing"`
	InMemory         bool       `toml:"in_memory" help:"keep the locks only in memory, for tests and benchmarks; after a restart, the server can grant a lock that is still held"`
	ClientTokens     []Token    `toml:"client_tokens" value:"TOKEN,..." reload:"true" secret:"true" help:"secrets that the server accepts from clients; if any are set, every client must present one of them"`
	ClientTokensFile string     `toml:"client_tokens_file" value:"FILE" reload:"true" help:"file that lists the secrets accepted from clients, one per line, written as TOKEN or NAME TOKEN"`
	MaxWaiters       int        `toml:"max_waiters" value:"N" env:"MAX_WAITERS" help:"maximum number of clients that can wait for one lock, 1 to 16384"`
	MaxTotalWaiters  int        `toml:"max_total_waiters" value:"N" env:"MAX_TOTAL_WAITERS" help:"maximum number of waiting clients across all locks, 1 to 65536"`
	MaxConnections   int        `toml:"max_connections" value:"N" env:"MAX_CONNECTIONS" help:"maximum number of client connections, 4 to 8192; connections that haven't authenticated yet can use at most a quarter of them"`
	Insecure         bool       `toml:"insecure" help:"let other machines connect without a client token, and let cluster nodes and HTTP clients connect without TLS"`
	LogLevel         slog.Level `toml:"log_level" value:"LEVEL" reload:"true" help:"minimum level of log messages: debug, info, warn or error"`
	LogFormat        string     `toml:"log_format" value:"FORMAT" help:"log format: text or json"`

	TLS     TLS     `toml:"tls"`
	HTTP    HTTP    `toml:"http"`
	Admin   Admin   `toml:"admin"`
	Cluster Cluster `toml:"cluster"`
	Trace   Trace   `toml:"trace"`
	Webhook Webhook `toml:"webhook"`
	Metrics Metrics `toml:"metrics"`

	// Namespaces are the sections [[namespace]] of the file. They have no flag and no variable.
	Namespaces []Namespace
	// Receivers are the sections [[webhook.receiver]]. Only the file has them too.
	Receivers []Receiver

	// Place is that of a single server's address, if the server uses its data directory or its marker file.
	Place Place

	// sources has the keys that are set. A section in the file is a key too.
	sources map[string]source
	merged  Merged // nil for a single file

	httpIsOptional bool
}

// TLS has the files for client connections.
type TLS struct {
	Cert     string `toml:"cert" value:"FILE" reload:"true" help:"PEM file with the TLS certificate and chain for client connections; without it, clients connect over plain TCP"`
	Key      string `toml:"key" value:"FILE" reload:"true" help:"PEM file with the private key for tls.cert"`
	ClientCA string `toml:"client_ca" value:"FILE" reload:"true" help:"PEM file with a CA certificate; if set, every client must present a certificate signed by this CA"`
}

// HTTP configures the HTTP API for locks. It uses the client tokens and section [tls].
type HTTP struct {
	Listen         string `toml:"listen" value:"HOST:PORT" help:"address on which clients can acquire locks over HTTP, such as 127.0.0.1:5227; without it, the HTTP API is off, unless the server has neither a configuration file nor any other address"`
	MaxConnections int    `toml:"max_connections" value:"N" help:"maximum number of connections to the HTTP API, 4 to 8192; requests that are waiting for a lock can use at most three quarters of them"`
}

// Admin configures the admin server and its console.
type Admin struct {
	Listen          string   `toml:"listen" value:"HOST:PORT" help:"address to listen on for the web console, the admin API and metrics"`
	CredentialsFile string   `toml:"credentials_file" value:"FILE" reload:"true" help:"file that lists who may sign in, with each user's name and role, and the hash and expiry time of their admin token"`
	AllowedHosts    []string `toml:"allowed_hosts" value:"HOST,..." help:"additional host names under which the console and the admin API may be reached; requests for unknown names are rejected"`
	PublicURL       string   `toml:"public_url" value:"URL" reload:"true" help:"URL at which people open the console, used for links in notifications and dashboards; defaults to the server's own address"`
	AuditFile       string   `toml:"audit_file" value:"FILE" help:"file in which admin actions are logged; defaults to audit.jsonl in the data directory; a server in memory uses a directory such as ~/.local/state/ticketing"`
	HistoryMemory   int      `toml:"history_memory" value:"MIB" help:"memory in MiB for the history of past locks that the console shows, 8 to 1024"`
	OutputMemory    int      `toml:"output_memory" value:"MIB" help:"memory in MiB for past job runs and the output that they saved with --keep-output, 4 to 256"`
	LogURL          string   `toml:"log_url" value:"URL" reload:"true" help:"URL template that the console uses to link from a job run or a problem to your own log system; the server fills in {key}, {token}, {client}, {host}, {trace_id}, {start}, {end}, {start_ms} and {end_ms}"`
	Cert            string   `toml:"cert" value:"FILE" reload:"true" help:"PEM file with the TLS certificate and chain for the console and the admin API"`
	Key             string   `toml:"key" value:"FILE" reload:"true" help:"PEM file with the private key for admin.cert"`

	OIDC OIDC `toml:"oidc"`
}

// Cluster configures a cluster node.
type Cluster struct {
	NodeID            string        `toml:"node_id" value:"ID" help:"unique ID of this node; never reuse the ID of another node"`
	DataDir           string        `toml:"data_dir" value:"DIR" help:"directory for the node's Raft log and snapshots"`
	Listen            string        `toml:"listen" value:"HOST:PORT" help:"address to listen on for other cluster nodes"`
	Members           []Member      `toml:"members" value:"ID=RAFT=CLIENT[=ADMIN],..." help:"IDs and addresses of the cluster's nodes. After the cluster's first start, editing this list can change the nodes' addresses, but can't add or remove nodes. New addresses take effect once you have restarted all voting nodes with the new list"`
	Cert              string        `toml:"cert" value:"FILE" reload:"true" help:"PEM file with this node's certificate for connections between nodes"`
	Key               string        `toml:"key" value:"FILE" reload:"true" help:"PEM file with the private key for cluster.cert"`
	CA                string        `toml:"ca" value:"FILE" reload:"true" help:"PEM file with the CA certificate that signed the certificates of all nodes"`
	Heartbeat         time.Duration `toml:"heartbeat_timeout" value:"DURATION" help:"how long a follower waits without hearing from the leader before it starts an election, 50ms to 5s; use the same value on all nodes"`
	Election          time.Duration `toml:"election_timeout" value:"DURATION" help:"minimum time that a candidate waits for votes before it starts another election, from cluster.heartbeat_timeout to 5s; a node with a slow disk automatically waits longer; use the same value on all nodes"`
	LeaderLease       time.Duration `toml:"leader_lease_timeout" value:"DURATION" help:"how long the leader waits without hearing from a majority of the nodes before it steps down, from 25ms to cluster.heartbeat_timeout"`
	SnapshotInterval  time.Duration `toml:"snapshot_interval" value:"DURATION" help:"how often a node checks whether it should compact its Raft log into a snapshot, 1s to 10m"`
	SnapshotThreshold int           `toml:"snapshot_threshold" value:"N" help:"number of new log entries after which a node takes a snapshot, 64 to 100000; large entries trigger a snapshot sooner; a lower number leaves fewer entries to replay after a restart"`
	AllowApply        bool          `toml:"allow_apply" reload:"true" help:"let admins who have an operator certificate update this node's tokens, certificates and settings with 'ticketing apply'"`
}

// Trace configures the tracing of acquires.
type Trace struct {
	Sample   float64       `toml:"sample_ratio" value:"FRACTION" help:"fraction of lock requests to trace, 0 to 1; the standard OTEL_* variables override it"`
	Slow     time.Duration `toml:"slow_threshold" value:"DURATION" help:"always trace lock requests that wait at least this long, 1ms to 4m15s"`
	HashKeys bool          `toml:"hash_keys" help:"replace lock names with hashes in traces"`
}

// Metrics configures the metrics.
type Metrics struct {
	MaxJobKeys int `toml:"max_job_keys" value:"N" reload:"true" help:"maximum number of jobs that get their own Prometheus series, labeled with the job's key, 0 to 30000"`
}

// maxJobKeys is the number of job records that a server keeps.
const maxJobKeys = 30_000

// Default returns the configuration of a server without any settings. It serves only this machine.
func Default() Config {
	return Config{
		Listen:          loopbackAddr(wire.DefaultPort),
		MaxWaiters:      wire.DefaultWaitersPerKey,
		MaxTotalWaiters: wire.DefaultWaiters,
		MaxConnections:  wire.DefaultConnections,
		LogLevel:        slog.LevelInfo,
		LogFormat:       LogText,
		HTTP:            HTTP{MaxConnections: defaultHTTPConnections},
		Admin: Admin{
			Listen: loopbackAddr(DefaultAdminPort), HistoryMemory: defaultHistory, OutputMemory: defaultOutput, OIDC: defaultOIDC(),
		},
		Cluster: Cluster{
			Listen:            loopbackAddr(DefaultClusterPort),
			Heartbeat:         500 * time.Millisecond,
			Election:          500 * time.Millisecond,
			LeaderLease:       250 * time.Millisecond,
			SnapshotInterval:  10 * time.Second,
			SnapshotThreshold: 4096,
		},
		Trace: Trace{Sample: 0.01, Slow: time.Second},
	}
}

func loopbackAddr(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

// Clustered reports whether this is a cluster node. Any setting in section [cluster],
// or the section alone, makes it one.
func (c *Config) Clustered() bool {
	for key := range c.sources {
		if section, _, _ := strings.Cut(key, "."); section == "cluster" {
			return true
		}
	}
	return c.Cluster.NodeID != ""
}

// Durable reports whether this is a single server that stores its locks on disk.
func (c *Config) Durable() bool { return c.DataDir != "" && !c.Clustered() }

// AdminChosen reports whether admin.listen was set explicitly.
func (c *Config) AdminChosen() bool {
	_, ok := c.sources["admin.listen"]
	return ok
}
