package lock

import "math"

// MaxClockToken is how far the counter follows the clock. It leaves room for 22 years of grants below 2^53, up to
// which a floating-point number is exact.
const MaxClockToken = 1<<53 - TokenJump

// tokens is the token counter. It increases strictly and never wraps.
//
// It starts at a leader's wall clock in microseconds, plus the number of skipped tokens. A
// cluster grants fewer than one token per microsecond, so the counter never overtakes the
// clock plus the skipped tokens. So if two clusters continue from the same old state, one
// after the other, they don't grant the same tokens: if both skipped equally many, the
// later one has the higher tokens. If not, their tokens are about TokenJump apart, which is
// more than two years in microseconds.
type tokens struct {
	seeded  bool   // an epoch has set the counter
	granted bool   // at least one token was granted
	reseed  bool   // the next epoch sets the counter again, because granted tokens may be lost
	skipped uint64 // number of skipped tokens
	last    uint64 // the last token that was granted or skipped; never below skipped
}

// seed sets the counter at the start of an epoch, if it was never set or must be set again.
// It never lowers the counter.
func (t *tokens) seed(first uint64) {
	if t.seeded && !t.reseed {
		return
	}
	t.seeded, t.reseed = true, false
	t.last = max(t.last, addTokens(first-1, t.skipped))
}

// follow raises the counter to a token that the leader has computed from its clock.
func (t *tokens) follow(token uint64) { t.last = max(t.last, min(token, MaxClockToken)) }

// next returns the token of the next grant, or 0 if there is none.
func (t *tokens) next() uint64 {
	if !t.seeded || t.last == MaxToken {
		return 0
	}
	return t.last + 1
}

func (t *tokens) take() (uint64, bool) {
	token := t.next()
	if token == 0 {
		return 0, false
	}
	t.last, t.granted = token, true
	return token, true
}

// number uses up a token without granting it, to number a watched run. There must be one.
func (t *tokens) number() uint64 {
	t.last++
	return t.last
}

// skip skips n tokens, because some of them may have been granted and lost.
func (t *tokens) skip(n uint64) {
	t.reseed = true
	t.skipped, t.last = addTokens(t.skipped, n), addTokens(t.last, n)
}

// adopt continues above the tokens of a backup, with the higher number of skipped tokens.
func (t *tokens) adopt(backup *tokens) {
	skipped := max(t.skipped, backup.skipped)
	t.last = max(addTokens(t.last, skipped-t.skipped), backup.last)
	t.skipped = skipped
	t.seeded, t.granted, t.reseed = t.seeded || backup.seeded, t.granted || backup.granted, t.reseed || backup.reseed
}

// addTokens returns a + n, or MaxToken on overflow.
func addTokens(a, n uint64) uint64 {
	if n > math.MaxUint64-a {
		return MaxToken
	}
	return a + n
}
