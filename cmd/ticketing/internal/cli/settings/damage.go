package settings

import (
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

// replaceTodo says how to replace a node that can't vote again.
func replaceTodo(id string) string {
	return "Replace the node: ticketing generate add-node BUNDLE --id NEW --host HOST --replace " + id + ", which prints the next steps. " +
		"Without a bundle, remove it (ticketing members remove " + id + "), set a new cluster.node_id and an empty cluster.data_dir, " +
		"and add it again (ticketing members add)."
}

// DamageAdvice says how to bring back a server whose data is damaged.
func DamageAdvice(cfg config.Config) cli.Advice {
	if cfg.Clustered() {
		return cli.Advice{Means: "This node's data is damaged. If it voted again, a lock could be granted twice.",
			Todo: "Check the disk. " + LostNodeTodo(cfg)}
	}
	return cli.Advice{Means: "Locks may be missing from its data, and new fencing tokens could repeat old ones.",
		Todo: "Check that the disk is mounted and healthy. To continue with higher tokens after a grace period, run: ticketing recover --data-dir " + display.ShellWord(cfg.DataDir)}
}

// LostNodeTodo says what to do with a node that can't use its data. The first node of a grown cluster may list only itself.
func LostNodeTodo(cfg config.Config) string {
	replace := replaceTodo(cfg.Cluster.NodeID)
	if len(cfg.Cluster.Members) != 1 {
		return replace
	}
	return "If it is the cluster's only node, move all but .granted out of " + display.ShellWord(cfg.Cluster.DataDir) +
		", start it, and restore the newest backup: ticketing snapshot restore FILE. If the cluster has grown, don't restore. " + replace
}
