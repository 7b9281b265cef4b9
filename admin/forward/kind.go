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

// kinds has the routes that are not ordinary. A test compares them with x-node in openapi.yaml. Unknown routes are
// forwarded, because the leader may be newer.
var kinds = map[string]kind{
	// Each node has its own state, and /audit, /nodes and /settings ask the other nodes themselves.
	"node":          localKind,
	"nodes":         localKind,
	"actions/drain": localKind,
	"settings":      localKind,
	"audit":         localKind,

	// Each node has its own sessions.
	"session":                 localKind,
	"session/link":            localKind,
	"session/code":            localKind,
	"session/provider":        localKind,
	"session/provider/start":  localKind,
	"session/provider/finish": localKind,
	"session/shared":          localKind,

	// Generated secrets stay on this node.
	"deploy/check":  localKind,
	"deploy/bundle": localKind,

	// These are about this machine.
	"appliances":                  localKind,
	"actions/download-support":    localKind,
	"actions/test-receiver":       localKind,
	"backups":                     localKind,
	"trial-token":                 localKind,
	"actions/download-backup":     localKind,
	"actions/restart-appliance":   localKind,
	"actions/install-update":      localKind,
	"actions/configure-appliance": localKind,

	// Each node has its own files, and must see the operator's certificate itself.
	"bundle":               localKind,
	"bundle/pulled":        localKind,
	"actions/apply-bundle": localKind,
	"actions/pull-bundle":  localKind,
	"actions/restart-node": localKind,

	// Only the node that has authenticated an admin knows how long ago that was.
	"settings/changes":             localKind,
	"settings/preview":             localKind,
	"settings/downloaded":          localKind,
	"settings/description":         localKind,
	"actions/change-settings":      localKind,
	"actions/finish-settings":      localKind,
	"actions/download-description": localKind,
	"actions/receive-settings":     localKind,

	"actions/snapshot":         snapshot,
	"actions/restore-snapshot": snapshot,
	"feed":                     feed,
	"events":                   feed,
}

// kindOf returns the kind of a request. On the leader, only the limits matter.
func kindOf(r *http.Request) kind {
	rest, ok := strings.CutPrefix(r.URL.Path, prefix)
	if !ok || path.Clean(r.URL.Path) != r.URL.Path || r.URL.Query().Get("local") == "1" {
		return localKind // the router redirects unclean paths
	}
	if k, listed := kinds[rest]; listed {
		return k
	}
	return ordinary
}

// concernsFirstStart reports whether an empty node answers a request itself, because no leader exists yet.
func concernsFirstStart(r *http.Request) bool {
	return r.URL.Path == prefix+"actions/waive-grace-period" || r.URL.Path == prefix+"actions/restore-snapshot"
}

// lacksNow reports whether a release doesn't say if it should wait for the holders. A leader before version 0.11.0
// would release at once, but it rejects the parameter now. The link between nodes can't refuse such a leader.
func lacksNow(r *http.Request) bool {
	isRelease := r.URL.Path == prefix+"actions/force-release" || r.URL.Path == prefix+"actions/release-all"
	return isRelease && !r.URL.Query().Has("now")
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
	case prefix + "actions/install-update", prefix + "actions/configure-appliance", prefix + "actions/apply-bundle",
		prefix + "actions/receive-settings":
		return true
	}
	return false
}
