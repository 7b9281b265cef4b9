package forward

import (
	"context"
	"net"
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
)

// withdrawnCheck is how long a request can continue after its operator's certificate was withdrawn.
const withdrawnCheck = time.Second

// isWithdrawn reports whether a request to Serve is from an operator whose certificate no longer counts.
func (f *Forwarder) isWithdrawn(ctx context.Context) bool {
	return f.config.Withdrawn != nil && f.config.Withdrawn(ctx)
}

func withdrawnProblem(name string) *answer.Problem {
	return &answer.Problem{
		Status: http.StatusForbidden, Code: answer.Forbidden,
		Message: "the certificate of the operator " + name + " was withdrawn when that user lost the role admin or got new credentials",
		Hint:    "Use the certificate of an admin in the current bundle.",
	}
}

// closeIfWithdrawn closes the connection of an operator's request if the certificate is withdrawn before stop is
// called. A feed or a transfer could otherwise continue without end.
func (f *Forwarder) closeIfWithdrawn(ctx context.Context) (stop func()) {
	c, ok := ctx.Value(peerKey{}).(interface {
		net.Conn
		peerConn
	})
	if !ok || !c.Peer().Operator {
		return func() {}
	}

	stopped := make(chan struct{})
	f.wg.Go(func() {
		for !f.isWithdrawn(ctx) {
			select {
			case <-stopped:
				return
			case <-time.After(withdrawnCheck):
			}
		}
		c.Close()
	})
	return func() { close(stopped) }
}
