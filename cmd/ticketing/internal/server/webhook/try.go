package webhook

import (
	"context"
	"crypto/rand"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
)

// minSecret is the length from which a part of a URL is hidden in an answer. Shorter parts are ordinary words.
const minSecret = 8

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
		return post(ctx, nil, f.url(t), body)
	}

	answer, err := send()
	if err == nil && f.pages && !f.forgets {
		e.Phase = closes
		answer, err = send()
	}
	return answer.without(t.URL, t.RoutingKey), err
}

// TryHeartbeat requests the heartbeat URL once, and returns the answer without the URL's secrets.
func TryHeartbeat(ctx context.Context, address string) (Answer, error) {
	answer, err := post(ctx, nil, address, nil)
	return answer.without(address, ""), err
}

// without hides the parts of a URL and a key, which error pages often repeat.
func (a Answer) without(address, key string) Answer {
	unescaped, _ := url.PathUnescape(address) // "" if that fails
	isSeparator := func(r rune) bool { return strings.ContainsRune(":/?&=@#. ", r) }
	parts := strings.FieldsFunc(address+" "+unescaped+" "+key, isSeparator)
	slices.SortFunc(parts, func(a, b string) int { return len(b) - len(a) })
	for _, part := range parts {
		if len(part) >= minSecret {
			a.Body = strings.ReplaceAll(a.Body, part, "(hidden)")
		}
	}
	return a
}
