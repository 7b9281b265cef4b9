package forward

import (
	"net/http"
	"path"
	"strings"

	"github.com/ticketing-io/ticketing/core/node"
)

// kind says who answers a request, and with which limits.
type kind uint8

const (
	localKind kind = iota // this node answers it
	ordinary              // the leader answers it, within answerTime
	snapshot              // the leader answers it, for as long as data moves
	feed                  // the leader answers it, without a time limit
)

// prefix is the path prefix of requests that can be forwarded.
const prefix = "/api/v1/"

// kindOf returns the kind of a request. On the leader, only the limits matter.
func kindOf(r *http.Request) kind {
	rest, ok := strings.CutPrefix(r.URL.Path, prefix)
	if !ok || path.Clean(r.URL.Path) != r.URL.Path || r.URL.Query().Get("local") == "1" {
		return localKind // the router redirects unclean paths
	}
	switch rest {
	case "node", "session", "session/link", "session/code", "actions/drain", "deploy/check", "deploy/bundle", "audit":
		return localKind // generated secrets stay on this node, and /audit asks the other nodes itself
	case "actions/install-update", "actions/configure-appliance", "backups", "actions/download-backup":
		return localKind // they are about this machine
	case "actions/waive-grace-period":
		return localKind // there is no leader yet
	case "bundle", "actions/apply-bundle", "actions/restart-node":
		return localKind // each node has its own files, and must see the operator's certificate itself
	case "session/provider", "session/provider/start", "session/provider/finish", "session/shared":
		return localKind // each node has its own sessions
	case "actions/snapshot", "actions/restore-snapshot":
		return snapshot
	case "feed", "events":
		return feed
	}
	return ordinary
}

// changes reports whether a request may change something.
func changes(r *http.Request) bool { return r.Method != http.MethodGet && r.Method != http.MethodHead }

// maxBody returns the limit for the body of a request in bytes.
func (k kind) maxBody() int64 {
	if k == snapshot {
		return node.MaxBackup
	}
	return maxBody
}

// uploads reports whether a request brings files to this node. Its handler limits the size.
func uploads(r *http.Request) bool {
	switch r.URL.Path {
	case prefix + "actions/install-update", prefix + "actions/configure-appliance", prefix + "actions/apply-bundle":
		return true
	}
	return false
}
