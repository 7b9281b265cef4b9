package runreport

import (
	"encoding/json"
	"fmt"
	"io"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
)

// maxOrderSize is the size of an encoded order in bytes. It has room for the largest client file.
const maxOrderSize = 8 << 20

// Order tells a sender which results to deliver, and how. It has credentials, so pass it only through a pipe.
type Order struct {
	dir         string
	destination string
	client      client.Config
	file        *clientfile.File // replaces a client file that is gone, or was a pipe
	unsynced    entry            // the result that the run has just stored, or ""
	clock       clock
}

// encodedOrder has the settings that the command's flags can set. Both sides are the same program, so it has no format number.
type encodedOrder struct {
	Dir, Destination                      string
	Unsynced                              entry
	File                                  *clientfile.File
	Addrs                                 []string
	ClientFile, TokenFile                 string
	Token                                 []byte
	TLS                                   client.TLSMode
	CAFile, CertFile, KeyFile, ServerName string
}

// Encode writes the order for DecodeOrder. The functions in the client's configuration are lost.
func (o Order) Encode(w io.Writer) error {
	c := &o.client
	return json.NewEncoder(w).Encode(encodedOrder{
		Dir: o.dir, Destination: o.destination, Unsynced: o.unsynced, File: o.file,
		Addrs: c.Addrs, ClientFile: c.ClientFile, TokenFile: c.TokenFile, Token: []byte(c.Token),
		TLS: c.TLS.Mode, CAFile: c.TLS.CAFile, CertFile: c.TLS.CertFile, KeyFile: c.TLS.KeyFile, ServerName: c.TLS.ServerName,
	})
}

// DecodeOrder reads what Encode has written.
func DecodeOrder(r io.Reader) (Order, error) {
	var e encodedOrder
	err := json.NewDecoder(io.LimitReader(r, maxOrderSize)).Decode(&e)
	if err != nil {
		return Order{}, fmt.Errorf("read the order: %w", err)
	}

	c := client.Config{Addrs: e.Addrs, ClientFile: e.ClientFile, TokenFile: e.TokenFile, Token: string(e.Token)}
	c.TLS = client.TLS{Mode: e.TLS, CAFile: e.CAFile, CertFile: e.CertFile, KeyFile: e.KeyFile, ServerName: e.ServerName}
	return Order{dir: e.Dir, destination: e.Destination, client: c, file: e.File, unsynced: e.Unsynced}, nil
}
