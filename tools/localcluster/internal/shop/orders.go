package shop

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

const (
	firstOrder    = 4700
	orderInterval = time.Second
	// shipAfter is the time from an order's billing to its shipping, which fails if the billing still has the lock.
	shipAfter = time.Second

	// The first bad deploy comes after the minute of normal traffic that the console needs for a comparison. The next ones
	// are rare, so that the failed tries don't become the program's normal behavior.
	firstDeploy    = 90 * time.Second
	rollbackAfter  = time.Minute
	deployInterval = 20 * time.Minute

	// The billing of every declineEvery-th order ends with an error.
	declineEvery = 15

	// frozenOrder is the first order during which a pod freezes. That happens again after every freezeEvery orders.
	frozenOrder = 4711
	freezeEvery = 170
	// thawAfter is how long after the end of its lease the frozen pod releases the lock, at least.
	thawAfter = 2 * time.Second
)

var errDeclined = errors.New("the card was declined")

// version is a version of the order service.
type version struct {
	pods []string      // named as by Kubernetes
	work time.Duration // for one step of an order
}

var (
	goodVersion = version{[]string{"orders-7d9f8b6c5d-h2x4v", "orders-7d9f8b6c5d-q8n5z", "orders-7d9f8b6c5d-w6k9t"}, 40 * time.Millisecond}
	slowVersion = version{[]string{"orders-5c6b4f9d87-b7m2p", "orders-5c6b4f9d87-j4r8c", "orders-5c6b4f9d87-t9d5x"}, 1500 * time.Millisecond}
)

// deployment returns the version that the nth deploy starts, counted from 0, and how long it stays.
func deployment(n int) (version, time.Duration) {
	switch {
	case n == 0:
		return goodVersion, firstDeploy
	case n%2 == 1:
		return slowVersion, rollbackAfter
	}
	return goodVersion, deployInterval - rollbackAfter
}

// runOrderService deploys one version after the other, until ctx ends.
func (s *Shop) runOrderService(ctx context.Context) {
	next := firstOrder
	for n := 0; ctx.Err() == nil; n++ {
		v, stay := deployment(n)
		end := next + int(stay/orderInterval)
		err := s.processOrders(ctx, v, next, end)
		if err != nil {
			s.config.Announce("The order service couldn't start: %v", err)
			return
		}
		next = end
	}
}

// processOrders starts the pods of a version, gives them the orders from first to before end, and stops them.
func (s *Shop) processOrders(ctx context.Context, v version, first, end int) error {
	var pods []*client.Broker
	for _, host := range v.pods {
		b, err := s.connect(host, "worker")
		if err != nil {
			return err
		}
		defer b.Close()
		pods = append(pods, b)
	}

	var steps sync.WaitGroup
	defer steps.Wait()
	work := about(v.work, 0.4)
	for order := first; order < end && ctx.Err() == nil; order++ {
		one, other := pods[order%len(pods)], pods[(order+1)%len(pods)]
		steps.Go(func() { processOrder(ctx, one, other, order, work) })
		spend(ctx, orderInterval)
	}
	return nil
}

// processOrder lets one pod bill an order, and the other ship it.
func processOrder(ctx context.Context, one, other *client.Broker, order int, work func() time.Duration) {
	key := fmt.Sprint("order:", order)
	if (order-frozenOrder)%freezeEvery == 0 {
		freeze(ctx, one, other, key, work())
		return
	}
	if order%declineEvery == 0 {
		tryStep(ctx, one, key, work(), errDeclined)
		return
	}
	var billing sync.WaitGroup
	billing.Go(func() { tryStep(ctx, one, key, work(), nil) })
	spend(ctx, shipAfter)
	tryStep(ctx, other, key, work(), nil)
	billing.Wait()
}

// tryStep works on an order for a duration and ends with result, unless the order is locked. Like hold, it leaves errors to the console.
func tryStep(ctx context.Context, b *client.Broker, key string, d time.Duration, result error) {
	options := client.HoldOptions{Try: true, Lease: lease, RenewAfter: renewAfter}
	b.Hold(ctx, []string{key}, options, func(ctx context.Context, _ []*client.Ticket) error {
		spend(ctx, d)
		return result
	})
}

// freeze lets a pod stand still until its lease has expired and another pod has worked on its order. It uses Acquire, because Hold
// would renew the lease.
func freeze(ctx context.Context, frozen, other *client.Broker, key string, work time.Duration) {
	ticket, err := frozen.Acquire(ctx, key, 0, lease, 0)
	if err != nil {
		return
	}
	spend(ctx, lease+thawAfter/2)
	hold(ctx, other, key, client.HoldOptions{Wait: patience}, work)
	spend(ctx, thawAfter/2)
	ticket.Release(ctx) // fails, and tells the server how late the work has ended
}
