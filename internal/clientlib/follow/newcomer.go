package follow

// InUse is what a client knows about the servers that it uses.
type InUse struct {
	Identity  Identity // the followed one
	IsCluster bool     // a node has named a leader
	Serves    bool     // the followed identity serves now
}

// Newcomer is what an address in a replaced client file has shown.
type Newcomer struct {
	Identity Identity
	IsSingle bool // a single server, not a node of a cluster
	IsListed bool // the client uses this address already
	SameCA   bool // the file has a CA, and it is the one in use
}

// Objection returns why a client must not take an address from a replaced file, or "" if it may
// (docs/internals/CLIENT.md, "A replaced file").
func (u InUse) Objection(n Newcomer) string {
	if u.Identity.IsNone() {
		return u.objectionWithoutIdentity(n)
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

func (u InUse) objectionWithoutIdentity(n Newcomer) string {
	switch {
	case n.IsListed:
		return ""
	case !n.Identity.IsNone():
		return "it has the identity " + n.Identity.String() + ", but this client has seen none"
	case !n.SameCA:
		return "without an identity, only an unchanged CA shows that it is the same cluster"
	case n.IsSingle || !u.IsCluster:
		return "a single server shares its locks with no other server"
	}
	return ""
}
