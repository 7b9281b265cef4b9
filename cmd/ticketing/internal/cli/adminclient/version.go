package adminclient

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
)

// versionTimeout limits a question for a version, so that an overloaded server or a frozen leader delays a request
// little.
const versionTimeout = 2 * time.Second

// ErrTooOld means that a server or its leader runs a version whose answers this program would misread. The request was
// not sent.
var ErrTooOld = errors.New("this command needs 0.11.0 or later")

// TooOldTodo is the advice for ErrTooOld.
const TooOldTodo = "Use the server's own version of ticketing, or upgrade the server. " +
	"A single server only needs a restart with the new program.\n" +
	"Upgrade a cluster to 0.11.0 first, or stop all of its nodes before you start one with the new program."

// isTooOld reports whether a version is before 0.11.0.
func isTooOld(version string) bool {
	rest, isZero := strings.CutPrefix(version, "0.")
	minor, _, _ := strings.Cut(rest, ".")
	return isZero && (len(minor) == 1 || minor == "10")
}

// versionCheck is what a server has told about versions. All copies of its Endpoint share it.
type versionCheck struct {
	nodeIsSettled   atomic.Bool // it is supported, or too slow to tell
	leaderIsSettled atomic.Bool // it is supported or too slow to tell, or the server is its own leader
}

// nodeVersion is the part of GET /node that every version sends.
type nodeVersion struct {
	ID      string `json:"id"`
	Version string `json:"version"`
	Leader  struct {
		ID string `json:"id"`
	} `json:"leader"`
}

// RefusingOld returns an endpoint whose requests fail with ErrTooOld if the server that would answer them is too old.
func (s Endpoint) RefusingOld() Endpoint {
	s.versions = new(versionCheck)
	return s
}

// checkVersions runs before a request, and asks for each version until it is known to be supported. If the server
// refuses to tell, the request goes ahead, and its own answer says why.
func (c *Client) checkVersions(ctx context.Context, s Endpoint, q *Request) error {
	known := s.versions
	if known == nil || q.Outside {
		return nil
	}
	if !known.nodeIsSettled.Load() {
		if err := c.checkNode(ctx, s, q); err != nil {
			return err
		}
	}
	mayBeForwarded := !q.Query.Has("local")
	if mayBeForwarded && known.nodeIsSettled.Load() && !known.leaderIsSettled.Load() {
		return c.checkLeader(ctx, s)
	}
	return nil
}

// checkNode lets a request that only reads go ahead if the server is slow, because that is when admins need its answers.
func (c *Client) checkNode(ctx context.Context, s Endpoint, q *Request) error {
	timeout := versionTimeout
	if q.Change {
		timeout = RequestTimeout
	}
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var node nodeVersion
	err := c.send(limited, s, &Request{Path: "/node"}, Decode(&node))
	isTooSlow := err != nil && limited.Err() != nil && ctx.Err() == nil
	if isTooSlow && !q.Change {
		s.versions.leaderIsSettled.Store(true)
		s.versions.nodeIsSettled.Store(true)
		return nil
	}
	problem, isRefusal := errors.AsType[*answer.Problem](err)
	if isRefusal && problem.Code != answer.Unauthenticated { // a wrong admin token should count as one attempt
		return nil
	}
	if err != nil {
		return err
	}

	if isTooOld(node.Version) {
		return fmt.Errorf("%s runs version %s: %w", s.Name, node.Version, ErrTooOld)
	}
	s.versions.leaderIsSettled.Store(node.Leader.ID == node.ID)
	s.versions.nodeIsSettled.Store(true)
	return nil
}

// checkLeader asks for the overview, because a follower doesn't forward GET /node. A leader that is too slow is
// asked only once, or each further request would lose that much of its own time limit.
func (c *Client) checkLeader(ctx context.Context, s Endpoint) error {
	ctx, cancel := context.WithTimeout(ctx, versionTimeout)
	defer cancel()
	var overview struct {
		Node nodeVersion `json:"node"`
	}
	err := c.send(ctx, s, &Request{Path: "/overview"}, Decode(&overview))
	leader := overview.Node
	if isTooOld(leader.Version) {
		return fmt.Errorf("the leader, node %s, runs version %s: %w", leader.ID, leader.Version, ErrTooOld)
	}
	isTooSlow := errors.Is(ctx.Err(), context.DeadlineExceeded)
	s.versions.leaderIsSettled.Store(err == nil || isTooSlow)
	return nil
}
