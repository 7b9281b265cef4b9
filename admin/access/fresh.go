package access

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/admin/access/openid"
)

// freshTime is how long after authenticating an admin may create or download credentials.
const freshTime = openid.MaxAge

// FreshFor returns how much longer the user of a request counts as having just authenticated, or 0. A request with an admin token
// always counts. Certificates, the local socket, forwarded requests, one-time codes and silent sign-ins never do.
func FreshFor(ctx context.Context) time.Duration {
	p, _ := ctx.Value(proofKey{}).(proof)
	switch {
	case p.session != nil:
		return p.session.freshFor()
	case p.user.Via == ViaBearer:
		return freshTime
	}
	return 0
}

func (s *session) freshFor() time.Duration { return max(0, time.Until(s.freshUntil)) }

// freshUntil returns when an authentication at the provider stops counting. The provider's clock may be a little ahead.
func freshUntil(authenticated time.Time) time.Time {
	age := time.Since(authenticated).Abs()
	return time.Now().Add(freshTime - min(age, freshTime))
}
