package notify

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
)

// Try posts a test message to a receiver, and returns its answer without the receiver's secrets. If the message
// opens an incident that would not end by itself, a second one closes it.
func Try(ctx context.Context, t config.Target, o Origin) (Answer, error) {
	f, now := formats[t.Format], time.Now().UTC().Truncate(time.Millisecond)
	e := event{
		Subject: subject{topicTest, rand.Text()}, Phase: opens, Kind: kindTest, State: kindTest, Time: now, Since: now, Cluster: o.Cluster,
		Text: "This is a test of the receiver " + t.Name + ". Nothing is wrong.",
	}
	if len(t.Namespaces) > 0 {
		e.Prefix = t.Namespaces[0]
	}
	send := func() (Answer, error) {
		body, _ := f.next(batch{ID: rand.Text(), Events: []event{e}}, t, o)
		return post(ctx, nil, t, body)
	}

	answer, err := send()
	if err == nil && f.pages && !f.forgets {
		e.Phase = closes
		answer, err = send()
	}
	return answer, err
}

// TryHeartbeat requests the heartbeat URL once, and returns the answer without the URL's secrets.
func TryHeartbeat(ctx context.Context, address string) (Answer, error) {
	return post(ctx, nil, heartbeatTarget(address), nil)
}
