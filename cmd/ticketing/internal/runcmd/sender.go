package runcmd

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/internal/background"
	"github.com/ticketing-io/ticketing/cmd/internal/runreport"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
)

const (
	// senderCommand is the hidden command of the process that delivers stored results.
	senderCommand = "send-results"
	// lastAttemptTime is how long a sender continues after TERM. systemd sends that when a timer's job has exited, and then waits.
	lastAttemptTime = 10 * time.Second
)

// newSender returns the hidden command that run starts for stored results. Its standard input is a socket with the order.
func newSender(p *cli.Program) *cobra.Command {
	return &cobra.Command{
		Use:                senderCommand,
		Hidden:             true,
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			socket, isFile := p.Stdin.(*os.File)
			if !isFile || !isSocket(socket) {
				return cli.NewFault(exitcode.RunError, errors.New("internal command: use ticketing run"), "", `See "ticketing run --help".`)
			}
			return sendResults(cmd.Context(), socket)
		},
	}
}

func isSocket(f *os.File) bool {
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeSocket != 0
}

// sendResults is the sender's side of startSender.
func sendResults(ctx context.Context, socket *os.File) error {
	untilTerm, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	background.NameProcess()
	order, err := runreport.DecodeOrder(socket)
	if err != nil {
		return err
	}
	_, _ = socket.Write([]byte{1}) // run may exit now, or has done so already

	err = runreport.Send(untilTerm, order)
	if !errors.Is(err, context.Canceled) {
		return err
	}
	last, cancel := context.WithTimeout(ctx, lastAttemptTime)
	defer cancel()
	return runreport.SendOnce(last, order)
}
