package node

import (
	"context"
	"net"
	"net/url"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
)

// Credentials is the part of a server that takes newer credentials from the other members.
type Credentials interface {
	server.Gate
	// Offer returns the answer to AskCredentials of another node.
	Offer(peer string, query url.Values) any
}

// onlyForNodes returns Offer for the node that the link has authenticated on a stream.
func onlyForNodes(c Credentials) func(net.Conn, url.Values) any {
	return func(stream net.Conn, query url.Values) any {
		from, ok := stream.(*link.Conn)
		if !ok || from.Peer().Operator {
			return nil
		}
		return c.Offer(from.Peer().ID, query)
	}
}

// AskCredentials decodes what Credentials.Offer returns on another member. Call it only in a cluster.
func (n *Node) AskCredentials(ctx context.Context, m replica.Member, query url.Values, into any) error {
	return n.cluster.peers.Credentials(ctx, m, query, into)
}
