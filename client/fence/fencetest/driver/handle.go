package main

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// errForget ends work whose handle must not be released.
var errForget = errors.New("forget the handle")

// useHandle does the work between a call of Lock and the release.
func (a *actor) useHandle(ctx context.Context, broker *client.Broker, keys []string, given map[string]string) error {
	o := holdOptions(given)
	options := client.LockOptions{Maximum: client.NoMaximum, Try: o.Try, Wait: o.Wait, Lease: o.Lease, Slots: o.Slots, Shared: o.Shared}
	if maximum, err := time.ParseDuration(given["maximum"] + "s"); err == nil {
		options.Maximum = maximum
	}
	handle, err := broker.Lock(ctx, keys, options)
	if err != nil {
		return err
	}

	err = a.workWithHandle(broker, handle, options.Maximum)
	if errors.Is(err, errForget) {
		tickets.Delete(a.id)
		runtime.GC()
		return nil
	}
	return cmp.Or(handle.Release(), err)
}

// workWithHandle turns a panic of the work into its error.
func (a *actor) workWithHandle(broker *client.Broker, handle *client.Handle, maximum time.Duration) (err error) {
	defer func() {
		if recover() != nil {
			err = errOwn
		}
	}()
	return a.work(handle.Context(), broker, handle.Tickets(), handle, maximum)
}
