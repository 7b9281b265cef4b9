package config

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/logurl"
)

// Ranges of settings. Those of waiters and connections are in package wire.
const (
	// minConnections leaves room for one connection in its handshake.
	minConnections = wire.UnauthenticatedShare
	// Shorter Raft timeouts make a busy disk or a garbage collection end a leadership. With
	// longer ones, clients time out before there is a new leader.
	minRaftTimeout = 50 * time.Millisecond
	maxRaftTimeout = 5 * time.Second
	minLeaderLease = 25 * time.Millisecond
	// Snapshots take time to write, but without them a restart has to read a long log.
	minSnapshotInterval  = time.Second
	maxSnapshotInterval  = 10 * time.Minute
	minSnapshotThreshold = 64
	maxSnapshotThreshold = 100_000
	// admin.history_memory in MiB. The minimum holds some hours of a small server. The maximum can
	// be copied from another node within minutes.
	minHistory = 8
	maxHistory = 1024
	// admin.output_memory in MiB. The minimum is far above what one key can use.
	minOutput = 4
	maxOutput = 256
	// No acquire waits longer than maxTraceSlow.
	minTraceSlow = time.Millisecond
	maxTraceSlow = 255 * time.Second

	// maxAllowedHosts is far above the names of one server. Each admin request is compared with all
	// of them.
	maxAllowedHosts = 64
	// maxMembers is far above the 3 to 7 members of real clusters. Each further voter makes
	// every commit slower.
	maxMembers = 15
)

// checker loads and checks a configuration, and collects its faults and warnings.
type checker struct {
	*Config
	keys     []Key // with the fields of Config
	faults   Faults
	warnings Warnings
	// invalid has the keys with an invalid value. Further faults of these keys are not reported,
	// because they would be about the default.
	invalid map[string]bool
}

func (c *checker) fault(key, format string, args ...any) {
	c.addFault(key, c.note(key, format, args...))
}

func (c *checker) addFault(key string, fault Note) {
	if !c.invalid[key] && len(c.faults) < maxCollected {
		c.faults = append(c.faults, fault)
	}
}

func (c *checker) warn(key, format string, args ...any) {
	if len(c.warnings) < maxCollected {
		c.warnings = append(c.warnings, c.note(key, format, args...))
	}
}

func (c *checker) note(key, format string, args ...any) Note {
	at := c.sourceOf(key)
	key = strings.Trim(strconv.Quote(key), `"`) // an unknown key can contain any character
	return Note{Key: key, Source: at.String(), Text: fmt.Sprintf(format, args...), line: at.line}
}

// sourceOf returns where a key is set, or else the innermost section that lacks it.
func (c *checker) sourceOf(key string) source {
	at, ok := c.sources[key]
	if dot := strings.LastIndex(key, "."); !ok && dot >= 0 {
		return c.sourceOf(key[:dot])
	}
	return at
}

// err returns the faults as an error, or nil.
func (c *checker) err() error {
	if c.faults == nil {
		return nil
	}
	sortNotes(c.faults)
	return c.faults
}

// check applies all rules but those for client tokens.
func (c *checker) check() {
	c.listeners()
	c.ranges()
	c.clientTLS()
	c.admin()
	c.directory("data_dir", c.DataDir)
	if c.Clustered() {
		c.cluster()
	}
	c.advertise()
	c.access()
}

// listeners checks the addresses, and that no two listeners use the same one.
func (c *checker) listeners() {
	type listener struct{ key, address string }
	all := []listener{{"listen", c.Listen}, {"admin.listen", c.Admin.Listen}}
	if c.Clustered() {
		all = append(all, listener{"cluster.listen", c.Cluster.Listen})
	}
	if c.HTTP.Listen != "" {
		all = append(all, listener{"http.listen", c.HTTP.Listen})
	}
	for i, l := range all {
		a, err := parseAddress(l.address)
		if err != nil {
			c.fault(l.key, "%v", err)
			continue
		}
		for _, other := range all[:i] {
			if b, err := parseAddress(other.address); err == nil && a.overlaps(b) {
				c.fault(c.firstSet(l.key, other.key), "port conflict: %s and %s both use port %d; choose another port for one of them", other.key, l.key, a.port)
			}
		}
	}
}

// firstSet returns a if it is set, or else b. A fault about two keys is reported there.
func (c *checker) firstSet(a, b string) string {
	if _, ok := c.sources[a]; ok {
		return a
	}
	return b
}

func (c *checker) ranges() {
	inRange(c, "max_waiters", c.MaxWaiters, 1, wire.MaxWaitersPerKey)
	inRange(c, "max_total_waiters", c.MaxTotalWaiters, 1, wire.MaxWaiters)
	inRange(c, "max_connections", c.MaxConnections, minConnections, wire.MaxConnections)
	inRange(c, "http.max_connections", c.HTTP.MaxConnections, minConnections, wire.MaxConnections)
	inRange(c, "admin.history_memory", c.Admin.HistoryMemory, minHistory, maxHistory)
	inRange(c, "admin.output_memory", c.Admin.OutputMemory, minOutput, maxOutput)
	if err := logurl.Check(c.Admin.LogURL); err != nil {
		c.fault("admin.log_url", "%v", err)
	}
	inRange(c, "metrics.max_job_keys", c.Metrics.MaxJobKeys, 0, maxJobKeys)
	inRange(c, "trace.sample_ratio", c.Trace.Sample, 0, 1)
	inRange(c, "trace.slow_threshold", c.Trace.Slow, minTraceSlow, maxTraceSlow)
	if f := c.LogFormat; f != LogText && f != LogJSON {
		c.fault("log_format", "invalid log format %.80q: use text or json", f)
	}
}

func inRange[T cmp.Ordered](c *checker, key string, v, low, high T) {
	if !(v >= low && v <= high) { // also true for NaN
		c.fault(key, "value out of range: %v; use %v to %v", v, low, high)
	}
}

// directory checks that a path is a directory, if it exists.
func (c *checker) directory(key, path string) {
	if info, err := os.Stat(path); err == nil && !info.IsDir() {
		c.fault(key, "not a directory: %.80q", path)
	}
}

// admin checks section [admin]. The admin server is open to other machines only with TLS and credentials.
func (c *checker) admin() {
	a := c.Admin
	c.serverTLS("admin", a.Cert, a.Key)
	if a.CredentialsFile != "" {
		c.readSecret("admin.credentials_file", a.CredentialsFile)
	}
	if n := len(a.AllowedHosts); n > maxAllowedHosts {
		c.fault("admin.allowed_hosts", "too many hosts: %d; the maximum is %d", n, maxAllowedHosts)
		return
	}
	for _, host := range a.AllowedHosts {
		if !validHost(host) {
			c.fault("admin.allowed_hosts", "invalid host %.80q: use a host name or IP address without scheme, port and path, such as locks.example.com", host)
		}
	}
	if reachable(a.Listen) && (a.Cert == "" || a.Key == "" || a.CredentialsFile == "") {
		c.fault("admin.listen", "other machines can reach %s, so TLS and admin tokens are required; "+
			"set admin.cert, admin.key and admin.credentials_file, or listen on 127.0.0.1", a.Listen)
	}
}

// access checks that other machines need a client token, and other nodes a certificate.
// Without them, the setting insecure is required.
func (c *checker) access() {
	anybody := len(c.ClientTokens) == 0 && c.ClientTokensFile == "" &&
		!c.invalid["client_tokens"] && !c.invalid["client_tokens_file"]
	clients := reachable(c.Listen) && anybody
	if clients {
		c.open("listen", c.Listen, "without a client token", "client_tokens_file")
	}
	nodes := c.Clustered() && reachable(c.Cluster.Listen) && c.Cluster.Cert == ""
	if nodes {
		c.open("cluster.listen", c.Cluster.Listen, "without a node certificate", "cluster.cert, cluster.key and cluster.ca")
	}
	http := reachable(c.HTTP.Listen) && (anybody || c.TLS.Cert == "")
	if http && anybody {
		c.open("http.listen", c.HTTP.Listen, "without a client token", "client_tokens_file, tls.cert and tls.key")
	} else if http {
		c.open("http.listen", c.HTTP.Listen, "without TLS, which exposes their client tokens", "tls.cert and tls.key")
	}
	if c.Insecure && !clients && !nodes && !http {
		c.warn("insecure", "not needed by this configuration; remove it, so that a later change cannot expose the server by accident")
	}
}

// open reports a listener that other machines can use freely, and the setting to prevent this.
func (c *checker) open(key, address, without, setting string) {
	if c.Insecure {
		c.warn("insecure", "other machines can reach %s %s; set %s to prevent this", address, without, setting)
		return
	}
	c.fault(key, "other machines can reach %s %s; set %s, listen on 127.0.0.1, or set insecure = true to allow this", address, without, setting)
}
