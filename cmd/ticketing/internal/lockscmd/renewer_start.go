package lockscmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/internal/background"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/lockscmd/caller"
	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// renewerStartTime limits the wait until a renewer has accepted its order.
const renewerStartTime = 10 * time.Second

// renewalOrder tells a renewer what to renew, and how. It has credentials, so pass it only through a pipe. Both sides
// are the same program, so it has no format number.
type renewalOrder struct {
	Key          string
	FencingToken uint64
	Shell        caller.Shell

	File                      *clientfile.File // replaces a client file that is gone, or was a pipe
	Addrs                     []string
	ClientFile, TokenFile     string
	ClientToken               []byte
	TLS                       client.TLSMode
	CAFile, CertFile, KeyFile string
}

func (o *renewalOrder) config() client.Config {
	return client.Config{
		Addrs: o.Addrs, ClientFile: o.ClientFile, TokenFile: o.TokenFile, Token: string(o.ClientToken),
		TLS: client.TLS{Mode: o.TLS, CAFile: o.CAFile, CertFile: o.CertFile, KeyFile: o.KeyFile},
	}
}

// renewal is what acquire needs in order to start a renewer.
type renewal struct {
	shell   caller.Shell
	noShell error
	config  client.Config
}

// keepConfig remembers the configuration of acquire's broker.
func (r *renewal) keepConfig(c *client.Config) { r.config = background.WithAbsolutePaths(*c) }

// start starts a renewer for a lock of the broker.
func (r *renewal) start(p *cli.Program, broker *client.Broker, ticket *client.Ticket) error {
	if r.noShell != nil {
		return r.noShell
	}
	c := &r.config
	for _, file := range []string{c.TokenFile, c.TLS.CAFile, c.TLS.CertFile, c.TLS.KeyFile} {
		if file != "" && !background.CanBeReadAgain(file) {
			return fmt.Errorf("another process cannot read %s", file)
		}
	}
	order := renewalOrder{
		Key: ticket.Key(), FencingToken: ticket.Token(), Shell: r.shell, File: clienthook.LinkerOf(broker).File(),
		Addrs: c.Addrs, ClientFile: c.ClientFile, TokenFile: c.TokenFile, ClientToken: []byte(c.Token),
		TLS: c.TLS.Mode, CAFile: c.TLS.CAFile, CertFile: c.TLS.CertFile, KeyFile: c.TLS.KeyFile,
	}
	if order.File != nil && !background.CanBeReadAgain(c.ClientFile) {
		order.ClientFile = os.DevNull
	}
	if err := startRenewer(p, &order); err != nil {
		return fmt.Errorf("cannot start a background process: %w", err)
	}
	return nil
}

// startRenewer returns when the renewer has accepted its order. After an error, none is running.
func startRenewer(p *cli.Program, order *renewalOrder) error {
	cmd, err := background.Command(p.LookupEnv, renewerCommand)
	if err != nil {
		return err
	}
	orders, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	answers, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	kill := func() { _ = cmd.Process.Kill() } // it may have ended
	limit := time.AfterFunc(renewerStartTime, kill)

	err = json.NewEncoder(orders).Encode(order)
	if err == nil {
		_, err = answers.Read(make([]byte, 1))
	}
	if !limit.Stop() {
		return errors.New("it did not respond")
	}
	if err != nil {
		kill()
		return fmt.Errorf("it has ended at once: %w", cmd.Wait())
	}
	return nil
}
