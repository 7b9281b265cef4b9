package service

import (
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// LostGrant is a client's request for a grant that the table has lost (lock.Machine.Lost). Any client can make
// one up, so it proves nothing.
type LostGrant struct {
	Key    string
	Token  uint64
	Client lock.Holder
}

// LossObserver receives the requests for lost grants. It is called concurrently, without the service's lock.
type LossObserver interface{ GrantLost(LostGrant) }

// lostFields says that a grant is not current, because the table has lost it.
var lostFields = &wire.Fields{Code: wire.CodeLost}

// losses tells the grants that the table has lost from those that have ended.
type losses struct {
	observer LossObserver // may be nil

	table *table
	out   *outbox
}

// explain returns the fields that tell session c why a grant is not current. It reports a lost one.
func (l *losses) explain(c *Session, key string, token uint64) *wire.Fields {
	if token == 0 { // a cancel
		return noFields
	}
	var lost bool
	l.table.read(func(m *lock.Machine) { lost = m.Lost(key, token) })
	if !lost {
		return noFields
	}

	if l.observer != nil {
		grant := LostGrant{key, token, c.holder}
		l.out.afterUnlock(func() { l.observer.GrantLost(grant) })
	}
	return lostFields
}
