package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// Config configures a Broker. Set ClientFile or Addrs. The zero value of every other
// field is its default.
type Config struct {
	// ClientFile is the path of a client.json, which has the addresses, the CA and the token. It
	// excludes Addrs, the token fields and TLS. Without Addrs, the default is TICKETING_CLIENT_FILE.
	// The broker takes new credentials from a replaced file, and new addresses of the same cluster.
	ClientFile string

	// Addrs are the server addresses as host:port. The default port is 5225. One address
	// leads to a single server or to any nodes of one cluster. Two or more lead to one cluster.
	// With servers up to 0.1.0, spell them exactly as in the servers' configuration.
	Addrs []string

	// Token is the client token that the server expects. Set at most one of Token,
	// TokenFile and TokenFunc; without any, the token is empty. To support rotation, the
	// broker reads the file or calls the function for each new connection and every 30 s.
	// When the token changes, the broker reconnects without interrupting acquires. The file
	// has at most 4 KiB of UTF-8 or UTF-16; white space around the token is ignored. Token and
	// TokenFunc are used exactly. Close waits for a running TokenFunc.
	Token     string
	TokenFile string
	TokenFunc func() ([]byte, error)

	// TLS configures encryption. The zero value means plain TCP.
	TLS TLS

	// MaxPending is the maximum number of pending acquires, 1 to 16384. The default is
	// 1024. More acquires wait in the client until their deadline. A call of Hold counts
	// while it waits for a lock, but not while it holds its locks.
	MaxPending int

	// Name identifies this client in the server's console, logs and traces, so that operators see
	// who holds a lock. It has 1 to 128 bytes. The default is ProcessName of this program.
	Name string
	// Holding has the comma-separated fencing tokens of locks that parent processes hold until this one
	// ends. Hold sends them, so that operators see deadlocks, and returns ErrNested instead of waiting
	// for one of them. The default is TICKETING_HOLDING, which "ticketing run" sets.
	Holding string

	// Logger receives messages about connections and jobs, and who holds the key during a long wait of
	// Hold. Nil disables logging, with these exceptions. If the program has called slog.SetDefault, that
	// logger receives the long waits that have no HoldOptions.Waiting or OnWait, and each change of
	// the cluster's identity. A Job and package fence always fall back to slog.Default.
	// The client token is never logged.
	Logger *slog.Logger

	// Events, if set, is called for every event, possibly from several goroutines at once.
	// Acquires, releases and renewals report from the goroutine of their caller. Events
	// must return quickly and must not call the broker.
	Events func(Event)

	// TracerProvider records spans of acquires and releases (see the package
	// documentation). Nil means OpenTelemetry's global provider, which records nothing
	// unless the application sets one. To disable tracing, use noop.NewTracerProvider().
	TracerProvider trace.TracerProvider

	// Dial opens connections, for proxies and tests. Nil means a net.Dialer. Dial must
	// return when ctx ends, because Close waits for it. The broker adds TLS itself.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)

	// MaxSessions has no effect.
	//
	// Deprecated: All calls share one session per node.
	MaxSessions int

	// ReplyGrace has no effect.
	//
	// Deprecated: The broker cancels an acquire at its deadline, and keeps the session.
	ReplyGrace *time.Duration

	configHook
	file    *clientFile     // nil without a client file
	content clientfile.File // set by current, like stale
	stale   error
}

// Defaults and limits of a Config.
const (
	// DefaultMaxPending is the default of MaxPending.
	DefaultMaxPending = 1024
	// MaxPendingLimit is the maximum of MaxPending. It equals a server's default limit for
	// all waiters.
	MaxPendingLimit = 16384
)

// withDefaults returns cfg with all defaults and complete addresses, or an error that lists all
// faults.
func (cfg Config) withDefaults() (Config, error) {
	var faults []error
	fault := func(format string, args ...any) {
		faults = append(faults, fmt.Errorf("%w: "+format, append([]any{ErrConfig}, args...)...))
	}
	if err := cfg.useClientFile(); err != nil {
		return cfg, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	if len(cfg.Addrs) > maxNodes {
		fault("too many addresses: %d; the maximum is %d", len(cfg.Addrs), maxNodes)
		cfg.Addrs = cfg.Addrs[:maxNodes] // each of the others could add a fault
	}
	addrs := make([]string, 0, len(cfg.Addrs))
	for _, addr := range cfg.Addrs {
		full, err := parseAddress(addr)
		switch {
		case err != nil:
			fault("invalid address %q: %w", addr, err)
		case slices.Contains(addrs, full):
			fault("duplicate address %q", addr)
		default:
			addrs = append(addrs, full)
		}
	}
	if len(cfg.Addrs) == 0 {
		fault("no address: set Addrs, ClientFile or %s", clientfile.Env)
	}
	cfg.Addrs = addrs

	if cfg.MaxPending == 0 {
		cfg.MaxPending = DefaultMaxPending
	}
	if cfg.MaxPending < 1 || cfg.MaxPending > MaxPendingLimit {
		fault("MaxPending must be 1 to %d, not %d", MaxPendingLimit, cfg.MaxPending)
	}
	if cfg.Name == "" {
		cfg.Name = ProcessName(filepath.Base(os.Args[0]))
	}
	if !wire.ValidName(cfg.Name) {
		fault("Name must be 1 to %d bytes of UTF-8 without line breaks", wire.MaxKey)
	}
	if err := cfg.checkToken(); err != nil {
		fault("%w", err)
	}
	for _, err := range cfg.TLS.check() {
		fault("%w", err)
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Dial == nil {
		cfg.Dial = dialTCP
	}
	return cfg, errors.Join(faults...)
}

// ProcessName returns a Config.Name with the host name, the program and the process ID,
// such as "web-3 report[4121]".
func ProcessName(program string) string {
	host, err := os.Hostname()
	if err != nil {
		host = "unknown-host"
	}
	number := fmt.Sprintf("[%d]", os.Getpid())
	clean := func(s string, most int) string {
		s = strings.ReplaceAll(strings.ToValidUTF8(s, "?"), "\n", "?")
		for len(s) > most {
			_, size := utf8.DecodeLastRuneInString(s)
			s = s[:len(s)-size]
		}
		return s
	}
	process := " " + clean(program, wire.MaxKey/2) + number
	return clean(host, wire.MaxKey-len(process)) + process
}

// checkToken checks the token settings. It reads the token file, so that New reports a wrong
// path.
func (cfg *Config) checkToken() error {
	sources := 0
	for _, set := range []bool{cfg.Token != "", cfg.TokenFile != "", cfg.TokenFunc != nil} {
		if set {
			sources++
		}
	}
	if sources > 1 {
		return errors.New("set only one of Token, TokenFile and TokenFunc")
	}
	if cfg.TokenFile == "" {
		return nil
	}
	_, err := cfg.token()
	return err
}

// token returns the current client token.
func (cfg *Config) token() ([]byte, error) {
	switch {
	case cfg.TokenFunc != nil:
		token, err := cfg.TokenFunc()
		if err != nil {
			return nil, fmt.Errorf("read client token: %w", err)
		}
		return token, nil
	case cfg.TokenFile != "":
		token, err := input.ReadToken(cfg.TokenFile)
		if err != nil {
			return nil, fmt.Errorf("read client token: %w", err)
		}
		return []byte(token), nil
	}
	return []byte(cfg.Token), nil
}
