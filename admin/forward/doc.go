// Package forward lets every node of a cluster answer all requests of the admin API. A follower
// forwards them to the leader over the link between nodes (core/link). Start with Forwarder.Handler
// for requests from outside, and Forwarder.Serve for those of other nodes.
//
// The node that receives a request authenticates the user and checks Origin and Host. It forwards
// neither credentials nor cookies, but the user's name, role, namespaces and address as Ticketing-* headers.
// The leader trusts them, because the stream comes from a node with a certificate of the cluster
// CA. Headers with these names from outside are dropped.
//
// A forwarded request is never forwarded again. The header Ticketing-Node of an answer names the
// node that sent it.
package forward
