package link

import (
	"errors"
	"testing"
	"testing/synctest"
)

var errOtherCluster = errors.New("other cluster")

// cluster is a Screen that admits the nodes with its own name.
type cluster string

func (c cluster) Introduce() []byte { return []byte(c) }

func (c cluster) Admit(_ string, introduction []byte) error {
	if string(introduction) != string(c) {
		return errOtherCluster
	}
	return nil
}

// screened starts a node of a cluster that has removed the node "gone".
func (n *network) screened(t *testing.T, id string, s Screen) *Link {
	l, err := Listen(t.Context(), Config{NodeID: id, Insecure: true, Listener: n.listen(id + ":1"), DialContext: n.DialContext})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	l.SetScreen(s)
	l.Start(func(id string) bool { return id == "gone" })
	return l
}

func TestScreenKeepsOtherClustersOut(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		a, b, stranger := n.screened(t, "a", cluster("one")), n.screened(t, "b", cluster("one")), n.screened(t, "gone", cluster("two"))
		raft, _, _ := a.Raft(), a.Control(), a.Locks()
		dial(t, b, Raft, "a:1", "a")
		if got := accept(t, raft).Introduction(); string(got) != "one" {
			t.Errorf("got the introduction %q", got)
		}
		for _, kind := range []Kind{Raft, Control, Locks} {
			checkDialFails(t, stranger, kind, "a:1", "a", errOtherCluster) // and not ErrRemoved
		}
		checkDialFails(t, n.screened(t, "c", nil), Raft, "a:1", "a", ErrForeign)

		a.Admin()
		checkDialFails(t, stranger, Admin, "a:1", "a", ErrRemoved)
	})
}
