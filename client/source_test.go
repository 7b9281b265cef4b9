package client

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestTheSourceReachesPastAWrapper(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p := l.openAnswering()
		a := l.begin(func(ctx context.Context, _ *attempt) { inMain(ctx, b) })
		p.grantClaim(wire.Fields{})
		r := p.renewal("k", 7)
		if want := "locking.go:4 from orders.go:42 from views.go:10"; r.Ext.Source != want {
			l.Errorf("got %q, want %q", r.Ext.Source, want)
		}
		p.send(extended(answer(wire.OpRenew, r), wire.Fields{}))
		a.join()
	})
}

func TestAModuleWithoutADomainIsNotTheStandardLibrary(t *testing.T) {
	for function, want := range map[string]bool{
		"net/http.HandlerFunc.ServeHTTP": true, "runtime.main": true,
		"main.main": false, "shop.Run": false, "shop/orders.(*Store).Pay": false, "example.com/lib.Do": false,
	} {
		if got := isStandard(function, "shop"); got != want {
			t.Errorf("%s: got %v", function, got)
		}
	}
}

// The functions below pretend to be in the files of an application.

//line /app/locking.go:3
func inWrapper(ctx context.Context, b *Broker) {
	lock, _ := b.Acquire(ctx, "k", 0, time.Minute, 0)
	lock.Renew(ctx, time.Second)
}

func inOuterWrapper(ctx context.Context, b *Broker) { new(sync.Once).Do(func() { inWrapper(ctx, b) }) }

//line /app/orders.go:42
func inOrders(ctx context.Context, b *Broker) { inOuterWrapper(ctx, b) }

//line /app/views.go:10
func inViews(ctx context.Context, b *Broker) { inOrders(ctx, b) }

//line /app/main.go:1
func inMain(ctx context.Context, b *Broker) { inViews(ctx, b) }
