package raftfix

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

func TestACommitIsAnnouncedOnlyByItsLeaderToThoseWhoHaveTheEntry(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		var commits []uint64
		n.peers.onAppend = func(q *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) error {
			if len(q.Entries) == 0 {
				commits = append(commits, q.LeaderCommitIndex)
			}
			if lastOf(q).index > 2 {
				return errors.New("c is down")
			}
			return nil
		}
		n.elect()
		must(t, n.Apply(nil, 0).Error())
		for _, c := range []struct {
			name        string
			entry       position
			isDeposed   bool
			wantCommits []uint64
		}{
			{"an entry that it has", position{2, 2}, false, []uint64{2}},
			{"an entry that it lacks", position{3, 2}, false, nil},
			{"an entry of another leader", position{1, 1}, false, nil},
			{"after the term", position{2, 2}, true, nil},
		} {
			if c.isDeposed {
				must(t, n.followNobody(3))
			}
			synctest.Wait()
			commits = nil
			n.AnnounceCommit("c", "c", c.entry.index, c.entry.term)
			if !slices.Equal(commits, c.wantCommits) {
				t.Errorf("%s: got %v, want %v", c.name, commits, c.wantCommits)
			}
		}
	})
}
