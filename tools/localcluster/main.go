//go:build unix

// Command localcluster runs a cluster of three nodes on this machine. It has two modes:
//
//   - "make cluster" keeps its data, prints the nodes' logs, and lets you kill and add nodes (manual.go).
//   - "make demo" starts from nothing, runs an example shop, and deletes everything when it ends (demo.go).
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"
)

const (
	// clusterPort and demoPort are the default client ports of the first node. The demo's differs, so that it runs beside "make run"
	// and "make cluster".
	clusterPort = 5225
	demoPort    = 5425
	// parentInterval is how often the program checks that make is still running.
	parentInterval = time.Second
)

func main() {
	log.SetFlags(0)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if os.Getenv("MAKELEVEL") != "" {
		go endWithParent(ctx, cancel)
	}
	err := run(ctx, os.Args[1:], os.Stdin, os.Stdout)
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		log.Fatal("localcluster: ", err)
	}
}

// endWithParent calls end when the parent process is gone, because make can't pass SIGKILL on.
func endWithParent(ctx context.Context, end func()) {
	parent := os.Getppid()
	for os.Getppid() == parent {
		err := pause(ctx, parentInterval)
		if err != nil {
			return
		}
	}
	end()
}

// pause waits for a duration, or until ctx ends.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// options are the values of the flags.
type options struct {
	dir, program string
	port         int
	fresh, demo  bool
}

// run runs a cluster until ctx ends or the user quits.
func run(ctx context.Context, args []string, in io.Reader, out io.Writer) error {
	var o options
	flags := flag.NewFlagSet("localcluster", flag.ContinueOnError)
	flags.BoolVar(&o.demo, "demo", false, "run the example shop on a temporary cluster")
	flags.StringVar(&o.dir, "dir", ".cluster", "`directory` of the bundle; the demo uses a temporary one")
	flags.StringVar(&o.program, "program", "bin/ticketing", "the server's program `file`")
	flags.IntVar(&o.port, "port", 0,
		fmt.Sprintf("client `port` of the first node of a new cluster (default %d, or %d for the demo)", clusterPort, demoPort))
	flags.BoolVar(&o.fresh, "fresh", false, "delete the cluster's data and start a new one")
	err := flags.Parse(args)
	if err != nil {
		return err
	}
	if o.demo {
		o.port = cmp.Or(o.port, demoPort)
		return runDemo(ctx, o, in, out)
	}
	o.port = cmp.Or(o.port, clusterPort)
	return runManual(ctx, o, in, out)
}
