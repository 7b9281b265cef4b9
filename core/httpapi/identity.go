package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// identityHeader has the identity that a client follows in a request, and that of the cluster in an answer.
const identityHeader = "Ticketing-Identity"

// ageHeader has the age of that cluster's origin in milliseconds.
const ageHeader = "Ticketing-Age-Ms"

var errIdentityHeader = errors.New("invalid header " + identityHeader + ": send the value of an earlier answer's header, or leave it out")

// followedIdentity returns the identity that a request depends on, or zero. Requests about a grant or a claim
// depend on none, so that a holder can learn that its lock is lost.
func (s *Server) followedIdentity(h header, op wire.Op) (lock.Identity, error) {
	dependsOnIt := op == wire.OpAcquire || op == wire.OpObserve
	if !dependsOnIt || h.count == 0 {
		return lock.Identity{}, nil
	}

	first, rest, _ := strings.Cut(h.value, "-")
	life, generation, _ := strings.Cut(rest, "-")
	var id lock.Identity
	id.Origin, _ = strconv.ParseUint(first, 16, 64) // the comparison below finds all errors
	id.Life, _ = strconv.ParseUint(life, 16, 64)
	id.Generation, _ = strconv.ParseUint(generation, 10, 64)
	if h.count > 1 || s.identities.format(id) != h.value {
		return lock.Identity{}, errIdentityHeader
	}
	return id, nil
}

// accepts reports whether a cluster with the given identity may decide the call.
func (c *call) accepts(id lock.Identity) bool {
	return c.Follows == (lock.Identity{}) || id == c.Follows || id.Supersedes(c.Follows)
}

// checkIdentity returns false and the reply if this leader must not decide a call, because its client follows
// another cluster. It waits until the node serves, because its table may be incomplete before.
func (s *Server) checkIdentity(ctx context.Context, c *call) (refusal reply, ok bool) {
	if c.Follows == (lock.Identity{}) {
		return reply{}, true
	}
	own, serves := s.Service.AwaitIdentity()
	if !serves || ctx.Err() != nil {
		return draining.stamped(c.Stamp), false
	}
	if c.accepts(own) {
		return reply{}, true
	}

	has := "no identity"
	if own != (lock.Identity{}) {
		has = "the identity " + own.String()
	}
	refusal = failure(codeOtherCluster, fmt.Sprintf("this server has %s, but the client follows %s: nothing was done; "+
		"repeat the request at another address, and check that all addresses belong to one cluster", has, c.Follows))
	refusal.Identity = own
	return refusal, false
}

// identified gives a reply of this node its identity, unless it has one or says that no leader has answered.
func (s *Server) identified(a reply) reply {
	if a.Identity == (lock.Identity{}) && a.Status != http.StatusServiceUnavailable {
		a.Identity = s.Service.Identity()
	}
	return a
}

// ageOf returns the value of ageHeader for an identity, or "" if this node doesn't know the age of its origin.
func (s *Server) ageOf(id lock.Identity) string {
	age := s.Service.OriginAge(id.Origin)
	if age <= 0 {
		return ""
	}
	return strconv.FormatInt(age.Milliseconds(), 10)
}
