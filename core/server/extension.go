package server

import (
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// extendedService is a Service with the extension (docs/internals/PROTOCOL.md, section 6).
type extendedService interface {
	Service
	Extend(*service.Session)
	ReleaseWith(c *service.Session, id uint64, key string, token uint64, x *wire.Fields)
	RenewWith(c *service.Session, id uint64, key string, token uint64, x *wire.Fields)
	CancelClaim(c *service.Session, id uint64, key string, secret wire.Claim)
	Observe(c *service.Session, id uint64, key string, x *wire.Fields, crowded bool)
	WatchGrant(c *service.Session, id uint64, key string, token uint64, x *wire.Fields)
	ReportRun(c *service.Session, id uint64, key string, x *wire.Fields)
	Declare(c *service.Session, id uint64, key string, x *wire.Fields)
	AbandonAttempt(key string, token uint64, attempt uint32)
}

var _ extendedService = (*service.Service)(nil)

// extend answers the hello, if the service has the extension.
func (c *conn) extend() {
	if s := c.server.extended; s != nil {
		c.mu.Lock()
		if !c.activity.extended {
			c.activity.extended, c.activity.idleSince = true, c.server.uptime()
		}
		c.mu.Unlock()
		c.decoder.Extend()
		s.Extend(c.session)
	}
}

func (c *conn) handleExtended(req *wire.Request) {
	s, x := c.server.extended, req.Ext
	switch req.Op {
	case wire.OpAcquire:
		crowded := x.Wait > 0 && c.server.isCrowded()
		s.Acquire(c.session, service.Acquire{Key: req.Key, Owner: req.Owner, Wait: x.Wait, Lease: x.Lease, Ext: x, Crowded: crowded})
	case wire.OpRelease:
		s.ReleaseWith(c.session, req.Owner, req.Key, req.Token, x)
	case wire.OpRenew:
		s.RenewWith(c.session, req.Owner, req.Key, req.Token, x)
	case wire.OpCancel:
		s.CancelClaim(c.session, req.Owner, req.Key, x.Claim)
	case wire.OpObserve:
		if req.Token != 0 {
			s.WatchGrant(c.session, req.Owner, req.Key, req.Token, x)
		} else {
			s.Observe(c.session, req.Owner, req.Key, x, c.server.isCrowded())
		}
	case wire.OpWatch:
		c.reportRun(req.Owner, req.Key, x)
	case wire.OpDeclare:
		s.Declare(c.session, req.Owner, req.Key, x)
	default: // the decoder has found a mistake
		c.Deliver(service.Answer{Outcome: service.Failed, Owner: req.Owner, Ext: new(*x)})
	}
}

// abandon releases an undelivered grant.
func (s *Server) abandon(a *service.Answer) {
	if a.Attempt == 0 {
		s.service.Abandon(a.Key, a.Token)
	} else {
		s.extended.AbandonAttempt(a.Key, a.Token, a.Attempt)
	}
}
