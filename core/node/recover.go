package node

import (
	"context"
	"log/slog"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/replica"
)

// Recover is replica.Recover for the stopped node of a configuration. It asks the omitted members with that node's
// certificate. Without a usable one, it leaves the question to the node's start.
func Recover(ctx context.Context, cfg config.Config, peersFile string, waive bool, log *slog.Logger) (voters int, err error) {
	o := replica.Options{NodeID: cfg.Cluster.NodeID, DataDir: cfg.Cluster.DataDir, Members: configuredMembers(cfg), Logger: log}
	dialOnly := linkConfig(cfg, log)
	dialOnly.Listen = ""
	o.Link, err = link.Listen(ctx, dialOnly)
	if err != nil {
		log.Warn("cannot ask whether the other members still run; the node asks them when it starts", "error", err)
		return replica.Recover(o, peersFile, waive)
	}
	defer o.Link.Close()
	peers := newPeers(o.Link)
	defer peers.Close()
	o.Ask = peers.Status
	return replica.Recover(o, peersFile, waive)
}
