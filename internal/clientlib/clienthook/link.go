package clienthook

import (
	"context"
	"net"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// Config is a *client.Config.
type Config interface {
	hook() *ConfigHook
}

// ConfigHook has the private settings of a broker.
type ConfigHook struct {
	command  bool
	manual   bool
	reserves bool
	known    *clientfile.File
}

func (h *ConfigHook) hook() *ConfigHook { return h }

// SetCommand makes a broker's errors leave out advice that only a Go programmer can follow.
func SetCommand(c Config) { c.hook().command = true }

// IsCommand reports whether SetCommand or SetManual was called.
func IsCommand(c Config) bool { return c.hook().command }

// SetManual makes client.New return a broker that has no connections and no goroutines. Use only Terms and LinkerOf with it, and
// don't close it. known may be nil; otherwise it replaces a client file that can no longer be read.
func SetManual(c Config, known *clientfile.File) {
	*c.hook() = ConfigHook{command: true, manual: true, known: known}
}

// IsManual reports whether SetManual was called.
func IsManual(c Config) bool { return c.hook().manual }

// KnownFile returns the file that SetManual was given, or nil.
func KnownFile(c Config) *clientfile.File { return c.hook().known }

// Linker opens single connections with the settings of a manual broker.
type Linker interface {
	// Addrs returns the configured addresses, with their ports.
	Addrs() []string
	// File returns the content of the client file, or nil without one.
	File() *clientfile.File
	// Open connects to a node, and returns when it has sent the digest. ctx limits only that.
	Open(ctx context.Context, addr string) (Link, error)
}

// LinkerOf returns the Linker of a broker. Only that of a manual one may open connections.
func LinkerOf[Options any](b Broker[Options]) Linker { return b.hook().links }

// Link is a connection whose next frame is the ready frame.
type Link struct {
	Conn      net.Conn // with TLS, if that is configured
	Socket    net.Conn // closing it ends Conn without a wait
	Rest      []byte   // what has arrived with the challenge
	NoToken   bool     // the client has no token
	TokenHint string   // a likely reason why the server would reject the token, or ""
}
