package follow

// InUse is what a client knows about the servers that it uses.
type InUse struct {
	Identity Identity // the followed one
	Serves   bool     // the followed identity serves now
}

// Newcomer is what an address in a replaced client file has shown.
type Newcomer struct {
	Identity Identity
	IsSingle bool // a single server, not a node of a cluster
	IsListed bool // the client uses this address already
}

// Objection returns why a client must not take an address from a replaced file, or "" if it may
// (docs/internals/CLIENT.md, "A replaced file").
func (u InUse) Objection(n Newcomer) string {
	if u.Identity.IsNone() && n.IsListed {
		return ""
	}
	if u.Identity.IsNone() {
		return "this client has seen no identity to compare it with"
	}

	isSame := n.Identity == u.Identity || n.Identity.MovedFrom(u.Identity)
	isAnotherSingle := n.IsSingle && !n.IsListed
	switch {
	case isSame && !isAnotherSingle:
		return ""
	case !isSame && !n.Identity.supersedes(u.Identity):
		return "it has the identity " + n.Identity.String() + ", but this client follows " + u.Identity.String()
	case !n.IsListed: // a client can't tell an outage from a move, so the original may still grant the same locks
		return "it has a copy of the data; restart this program if the copy has replaced the original"
	case u.Serves: // a backup that was restored for a test has the same origin
		return "it has a copy of the data, and the cluster in use still serves"
	}
	return ""
}
