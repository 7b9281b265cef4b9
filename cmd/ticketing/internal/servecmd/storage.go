package servecmd

import (
	"context"
	"fmt"
	"log/slog"
	"strings"

	"github.com/ticketing-io/ticketing/cmd/internal/datadir"
	"github.com/ticketing-io/ticketing/cmd/internal/support"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/core/config"
)

// storage is the default place of one process. It is chosen once, so that a reload finds the same one.
type storage struct {
	env   func(string) (string, bool)
	place *datadir.Default // nil unless a configuration has needed it
	done  func()           // nil until the place is open
}

// finder returns a config.Sources.DefaultPlace.
func (s *storage) finder(ctx context.Context) func(string) (config.Place, error) {
	return func(listen string) (config.Place, error) {
		if s.place == nil {
			found, err := datadir.Find(ctx, listen, s.env)
			if err != nil {
				return config.Place{}, err
			}
			s.place = found
		}
		return s.place.Place, nil
	}
}

// open makes sure that a server with this configuration can keep its locks. Call close when the process ends.
func (s *storage) open(cfg *config.Config, log *slog.Logger) (err error) {
	dir := support.DataDir(cfg)
	if err := datadir.CheckMount(dir, s.env); err != nil {
		return cli.NewFault(exitcode.Error, err,
			"The server was not started, because a new container would grant locks that are still held.",
			mountTodo(cfg))
	}
	if s.place == nil || s.done != nil {
		return nil
	}

	s.done, err = s.place.Open()
	if err != nil {
		return cli.NewFault(exitcode.Error, fmt.Errorf("cannot store the locks in %s: %w", dir, err),
			"The server was not started.", "Make that directory writable, or "+datadir.ChooseAnother+".")
	}
	if s.place.Temporary {
		log.Warn("with port 0, the data directory is deleted when the server stops; to keep the locks, use --data-dir",
			"data_dir", dir)
	}
	if len(s.place.Neighbors) > 0 {
		log.Warn("this address starts without the locks that were stored for other addresses on its port; "+
			"if the server has only moved, restart it with their directory as --data-dir",
			"other_data_dirs", strings.Join(s.place.Neighbors, ", "))
	}
	return nil
}

// markAddress gives a single server with its own data directory the marker file of its address, unless it has a
// configuration file, whose marker is beside that file. Unlike the default directory, the server can do without.
func (s *storage) markAddress(ctx context.Context, cfg *config.Config, file string, log *slog.Logger) {
	hasOwnDir := cfg.Durable() && s.place == nil
	if file != "" || !hasOwnDir {
		return
	}
	var err error
	cfg.Place, err = datadir.OpenBeside(ctx, cfg.DataDir, cfg.Listen, s.env)
	if err != nil {
		reason, _, _ := strings.Cut(err.Error(), "; ") // the advice after it is for the default directory
		log.Warn("this server has no marker file, so it won't notice if its data directory is lost or changed; "+
			"set XDG_STATE_HOME, or systemd's StateDirectory, to a writable directory outside the data directory", "error", reason)
	}
}

func (s *storage) close() {
	if s.done != nil {
		s.done()
	}
}

// mountTodo says how to give a container a data directory that outlives it.
func mountTodo(cfg *config.Config) string {
	todo := "Mount a named volume, a host directory or a persistent volume there, as in: -v locks:" +
		support.DataDir(cfg)
	if cfg.Clustered() {
		return todo
	}
	return todo + "\nTo forget all locks at each restart instead, pass -e TICKETING_IN_MEMORY=true, " +
		"which has the same effect as serve --in-memory."
}
