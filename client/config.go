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
	"unicode/utf8"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// Config configures a Broker. Set ClientFile or Addrs. The zero value of every other
// field is its default.
type Config struct {
	// ClientFile is the path of a client file (client.json), which has the servers' addresses, their CA certificate and
	// a client token. You can't combine it with Addrs, the token fields or TLS. Unless you set Addrs, the default is
	// the environment variable TICKETING_CLIENT_FILE. If you replace the file while the program runs, the broker uses
	// its new credentials, and any new addresses of the same cluster.
	ClientFile string

	// Addrs are the servers' addresses as host:port. The default port is 5225. One address can lead to a single server,
	// or to any nodes of one cluster, as a load balancer does. Several addresses must all belong to the same cluster.
	Addrs []string

	// Token is the client token, the secret that lets a program acquire locks. Set at most one of Token, TokenFile and
	// TokenFunc. If you set none, the client token is empty.
	//
	// So that you can rotate the client token, the broker reads TokenFile or calls TokenFunc for each new connection
	// and every 30 seconds. When the value changes, the broker reconnects without interrupting acquires. The file can
	// have up to 4 KiB of UTF-8 text, and white space around its content is ignored. Token and the result of
	// TokenFunc are used exactly as they are. Close waits for a running TokenFunc.
	Token     string
	TokenFile string
	TokenFunc func() ([]byte, error)

	// TLS configures encryption. The zero value means plain TCP.
	TLS TLS

	// MaxPending is the maximum number of pending acquires, 1 to 16384. The default is
	// 1024. More acquires wait in the client until their deadline. A call of Hold counts
	// while it waits for a lock, but not while it holds its locks.
	//
	// So that the waiters for a held lock don't block other locks, a key without a pending acquire
	// may exceed the limit by one, as long as fewer than MaxPending different keys are pending.
	MaxPending int

	// Name identifies this client in the server's console, logs and traces, so that people can see who holds a lock. It
	// has 1 to 128 bytes. The default is the [ProcessName] of this program, or of OTEL_SERVICE_NAME if that is set.
	Name string
	// Holding lists the locks that parent processes hold until this process ends, as comma-separated fencing tokens.
	// Hold returns ErrNested instead of waiting for one of those locks, and sends the list to the server so that the
	// console can show deadlocks. The default is the environment variable TICKETING_HOLDING, which "ticketing run"
	// sets.
	Holding string

	// Logger receives messages about connections and jobs, and about who holds a lock that Hold has been waiting for a
	// long time. The client token is never logged.
	//
	// With nil, lost locks, failed background releases and the messages of [Broker.Job] and package fence go to
	// slog.Default. If the program has called slog.SetDefault, that logger is also told when the cluster was restored,
	// moved or replaced, and about long waits that have no HoldOptions.Waiting or OnWait callback.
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
		cfg.Name = ProcessName(cfg.program())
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

// program returns the program's part of the default name. Ticketing's commands often inherit the environment of a service.
func (cfg *Config) program() string {
	service := strings.Trim(os.Getenv("OTEL_SERVICE_NAME"), " \t\n\v\f\r")
	if clienthook.IsCommand(cfg) || !isUsableService(service) {
		return filepath.Base(os.Args[0])
	}
	return strings.ReplaceAll(service, " ", "-")
}

// isUsableService rejects OpenTelemetry's own default, and odd names such as an unexpanded variable.
func isUsableService(name string) bool {
	const alphanumeric = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
	isPlain := strings.IndexAny(name, alphanumeric) == 0 && strings.Trim(name, alphanumeric+"._:/@ -") == ""
	return isPlain && len(name) <= wire.MaxKey/2 && !strings.HasPrefix(name, "unknown_service")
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
