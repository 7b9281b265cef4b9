package runreport

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"slices"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/internal/background"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// servers are the addresses and credentials of a client, as last read. A value never changes.
type servers struct {
	config client.Config    // its paths are valid in every process and directory
	file   *clientfile.File // the content of the client file, or nil
	broker *client.Broker   // a manual one
}

// readServers reads the files that config names. known replaces a client file that can't be read, and may be nil.
// It can hang, for example on a dead mount.
func readServers(config client.Config, known *clientfile.File) (*servers, error) {
	clienthook.SetManual(&config, known)
	broker, err := client.New(config)
	if err != nil {
		return nil, err
	}

	s := &servers{config: background.WithAbsolutePaths(config), broker: broker}
	s.file = s.linker().File()
	if s.file != nil && known == nil && !background.CanBeReadAgain(s.config.ClientFile) {
		s.config.ClientFile = os.DevNull // from now on, only its known content counts
	}
	return s, nil
}

func (s *servers) linker() clienthook.Linker { return clienthook.LinkerOf(s.broker) }

// destination names the servers and the source of the credentials. Results with one destination share a sender.
func (s *servers) destination() string {
	c := s.config
	if c.ClientFile == os.DevNull {
		c.Addrs, c.Token = s.file.Addresses, s.file.Token+s.file.Cert
	}
	return destinationOf(c)
}

// destinationOf needs absolute paths. Of a token, it uses only 16 bits of the hash: enough to keep the tokens of one user
// apart, and too few to confirm a guess.
func destinationOf(c client.Config) string {
	token := sha256.Sum256([]byte(c.Token))
	addrs := slices.Sorted(slices.Values(c.Addrs))
	paths := []string{c.ClientFile, c.TokenFile, c.TLS.CAFile, c.TLS.CertFile}
	return shortHash(fmt.Sprintf("%q %q %d %x", addrs, paths, c.TLS.Mode, token[:2]))
}

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}

// cluster is what a run or a sender has learned about a destination. The zero value knows nothing.
type cluster struct {
	Leader string `json:"leader,omitempty"` // the address at which it has served
	Origin uint64 `json:"origin,omitempty"` // 0 for a server in memory
}

// owns reports whether the cluster may get the reports for an origin. The origin 0 is unknown, or that of a server in memory.
func (c cluster) owns(origin uint64) bool { return origin == 0 || origin == c.Origin }
