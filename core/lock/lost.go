package lock

import "slices"

// gapsKept is how many gaps a machine remembers at least. The counter follows the clock at most once a second, so
// they cover the longest lease twice.
const gapsKept = 512

// issued remembers which tokens were granted, to tell a lost grant from one that has ended.
//
// Invariant: no token above last or in a gap was granted in the history of this state. The reverse doesn't hold,
// because a snapshot has no gaps. So this is not replicated state, and no command may depend on it.
type issued struct {
	last uint64
	gaps []gap // in rising order
}

// gap is the range of tokens between two consecutive grants.
type gap struct{ after, before uint64 }

func (i *issued) add(token uint64) {
	if token > i.last+1 {
		if len(i.gaps) == 2*gapsKept {
			i.gaps = slices.Delete(i.gaps, 0, gapsKept)
		}
		i.gaps = append(i.gaps, gap{i.last, token})
	}
	i.last = token
}

func (i *issued) excludes(token uint64) bool {
	inGap := func(g gap) bool { return g.after < token && token < g.before }
	return token > i.last || slices.ContainsFunc(i.gaps, inGap)
}

// Lost reports whether a holder of this token has lost its lock with the server's data: this state has never
// granted the token, or a restore or recovery has put its grant in doubt. False doesn't prove the opposite, and
// replicas may differ in it.
func (m *Machine) Lost(key string, token uint64) bool {
	g := m.current(key, token)
	inDoubt := g != nil && g.DueAt() <= m.clock.doubtEnd && m.GraceCauses() != AfterCrash // a crash alone shows no loss
	return inDoubt || m.issued.excludes(token)
}
