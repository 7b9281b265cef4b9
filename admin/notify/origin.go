package notify

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

// Origin describes the server in messages.
type Origin struct {
	Source  string        // the host, and the node
	Cluster string        // the name for people and routes; it need not be unique
	Console string        // a URL without a final slash
	Others  []NodeConsole // none if Console is the address of all nodes
}

// NodeConsole is the console of another node.
type NodeConsole struct{ ID, Console string }

// OriginOf returns the Origin of a server on this machine.
func OriginOf(cfg *config.Config) Origin {
	host, _ := os.Hostname()
	host = cmp.Or(host, "localhost")
	o := Origin{Source: host, Cluster: host, Console: consoleURL(cfg), Others: otherConsoles(cfg)}
	if cfg.Clustered() {
		o.Source += ", node " + cfg.Cluster.NodeID
	}
	if members := cfg.Cluster.Members; len(members) > 0 {
		o.Cluster = members[0].Raft
	}
	o.Cluster = cmp.Or(cfg.Webhook.ClusterName, o.Cluster)
	return o
}

// consoleURL returns admin.public_url, or else the address at which browsers most likely reach the console.
func consoleURL(cfg *config.Config) string {
	if cfg.Admin.PublicURL != "" {
		return strings.TrimRight(cfg.Admin.PublicURL, "/")
	}
	addr := cfg.Admin.Listen
	isSelf := func(m config.Member) bool { return m.ID == cfg.Cluster.NodeID && m.Admin != "" }
	if i := slices.IndexFunc(cfg.Cluster.Members, isSelf); i >= 0 && !loopback.Is(addr) {
		addr = cfg.Cluster.Members[i].Admin
	}
	conf, _ := cfg.AdminTLS() // the configuration is valid
	return admin.BaseURL(addr, conf)
}

// otherConsoles returns the consoles of the other configured members, unless all share one, or browsers can't reach them.
func otherConsoles(cfg *config.Config) (others []NodeConsole) {
	if cfg.Admin.PublicURL != "" || loopback.Is(cfg.Admin.Listen) {
		return nil
	}
	scheme := "http://"
	if cfg.Admin.Cert != "" {
		scheme = "https://"
	}
	for _, m := range cfg.Cluster.Members {
		if m.ID != cfg.Cluster.NodeID && m.Admin != "" {
			others = append(others, NodeConsole{m.ID, scheme + m.Admin})
		}
	}
	return others
}
