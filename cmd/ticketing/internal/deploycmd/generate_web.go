package deploycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os/signal"
	"syscall"
	"time"

	"github.com/ticketing-io/ticketing/admin"
	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/manual"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/bundles"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
	"github.com/ticketing-io/ticketing/web"
)

const (
	// pageAddr is the default address of the page. Its port differs from the default port of a server's
	// console, so that both can run on one machine.
	pageAddr = "127.0.0.1:5281"
	// pageShutdownTime is the timeout for requests in flight when the page is stopped.
	pageShutdownTime = 2 * time.Second
)

// pageFlags are the flags of generate without a subcommand.
type pageFlags struct {
	web    bool
	listen string
}

// pageFiles are the files of the console, with the page Deploy as the index page.
type pageFiles struct{ fs.FS }

// Open opens a file.
func (f pageFiles) Open(name string) (fs.File, error) {
	if name == "index.html" {
		name = "deploy.html"
	}
	return f.FS.Open(name)
}

// servePage serves the page for generate --web on a loopback address until it is interrupted.
func servePage(ctx context.Context, p *cli.Program, f *pageFlags) error {
	addr := cmp.Or(f.listen, pageAddr)
	if !loopback.Is(addr) {
		return cli.NewFault(exitcode.Usage, fmt.Errorf("invalid --listen %q: use a loopback address", addr), "The page creates keys and has no TLS, so other machines can't use it.", "Forward the port with ssh -L, or use the page Deploy of a server's console.")
	}
	ctx, cancel := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
	defer cancel()
	ln, err := admin.Listen(ctx, addr, false)
	if err != nil {
		return cli.NewFault(exitcode.Error, err, "The page was not started.", "Choose another address with --listen, such as 127.0.0.1:0.")
	}
	guard := access.New(access.Config{Local: true, Suffix: "generate"})
	defer guard.Close()
	page := &api.Deploy{Generator: bundles.NewGenerator(p.Version), Record: func(_ *http.Request, cluster, _ string, make func() error) error {
		err := make()
		if err == nil {
			fmt.Fprintf(p.Stderr, "created a bundle for the cluster %s and sent it to the browser; no copy is kept\n", cli.Printable(cluster))
		}
		return err
	}}
	server := admin.New(admin.Config{
		Metrics: http.NotFoundHandler(), Ready: func() error { return nil }, Access: guard, API: page.Handler(), Files: pageFiles{web.Files()}, Local: true,
		Manual: manual.Handler(p.Reference, web.Files()),
	})
	served := make(chan error, 1)
	go func() { served <- server.Serve(ln) }()
	if err := cli.PrintText(p.Stdout, "Open http://%s/ in a browser on this machine. Stop with Ctrl-C.", ln.Addr()); err != nil {
		return err
	}
	select {
	case err := <-served:
		return cli.NewFault(exitcode.Error, err, "The page was stopped.", "Start it again.")
	case <-ctx.Done():
	}
	end, stop := context.WithTimeout(context.Background(), pageShutdownTime)
	defer stop()
	err = server.Shutdown(end)
	<-served
	if err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return nil
}
