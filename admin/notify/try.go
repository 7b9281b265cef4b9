package notify

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/core/config"
)

// Try sends a test to the receiver with a name, or for "" to all receivers at once. It calls the heartbeat URL only by its name,
// because that call says that the server works. If no receiver matches, the error is an *answer.Problem.
func Try(ctx context.Context, transport http.RoundTripper, s Settings, name string) ([]apitypes.ReceiverTest, error) {
	if name == config.HeartbeatName && s.HeartbeatURL != "" {
		got, err := post(ctx, transport, heartbeatTarget(s.HeartbeatURL), nil)
		return []apitypes.ReceiverTest{resultOfTest(name, http.MethodGet, got, err)}, nil
	}
	isOther := func(t config.Target) bool { return name != "" && t.Name != name }
	chosen := slices.DeleteFunc(slices.Clone(s.Receivers), isOther)
	if len(chosen) == 0 {
		return nil, receiverNotFound(s.Targets, name)
	}

	results := make([]apitypes.ReceiverTest, len(chosen))
	var running sync.WaitGroup
	for i, t := range chosen {
		running.Go(func() {
			got, err := tryReceiver(ctx, transport, t, s.Origin)
			results[i] = resultOfTest(t.Name, t.Format, got, err)
		})
	}
	running.Wait()
	return results, nil
}

// Try is the function Try with the current settings. The list of receivers then shows each result as the last delivery.
// A receiver that accepts the test gets its failed message again at once.
func (n *Notifier) Try(ctx context.Context, transport http.RoundTripper, name string) ([]apitypes.ReceiverTest, error) {
	settings := n.Settings()
	results, err := Try(ctx, transport, settings, name)
	for _, result := range results {
		delivery := &inventory.Delivery{At: time.Now(), Error: result.Error, Test: true}
		if result.Receiver == config.HeartbeatName {
			n.heartbeat.delivery.Store(delivery)
			continue
		}
		at := slices.IndexFunc(settings.Receivers, func(t config.Target) bool { return t.Name == result.Receiver })
		n.tests.Store(result.Receiver, lastTest{addressOf(settings.Receivers[at]), delivery})
		if s := n.currentSenders()[result.Receiver]; s != nil && result.Error == "" {
			s.tested.Store(true)
		}
	}
	return results, err
}

// lastTest is the result of a receiver's last test. Its sender can't keep that, because a test may come before the
// sender has noticed a new receiver or address.
type lastTest struct {
	address  string
	delivery *inventory.Delivery
}

// lastTestOf returns the result of the last test of a receiver's current address, or nil.
func (n *Notifier) lastTestOf(t config.Target) *inventory.Delivery {
	stored, _ := n.tests.Load(t.Name)
	if last, ok := stored.(lastTest); ok && last.address == addressOf(t) {
		return last.delivery
	}
	return nil
}

func receiverNotFound(targets config.Targets, name string) error {
	var names []string
	for _, t := range targets.Receivers {
		names = append(names, t.Name)
	}
	if targets.HeartbeatURL != "" {
		names = append(names, config.HeartbeatName)
	}
	message, hint := fmt.Sprintf("unknown receiver %.80q", name), "Use one of: "+strings.Join(names, ", ")
	if name == "" || names == nil {
		message, hint = "the configuration has no receiver", "Add the file webhook-url to the bundle and apply it, or set webhook.url_file."
	}
	return &answer.Problem{Status: http.StatusNotFound, Code: answer.NotFound, Message: message, Hint: hint}
}

func resultOfTest(name, format string, got Answer, err error) apitypes.ReceiverTest {
	result := apitypes.ReceiverTest{Receiver: name, Format: format, Status: got.Status, Answer: got.Body}
	if err != nil {
		result.Error, result.Advice = err.Error(), got.Advice(format)
	}
	return result
}

// tryReceiver posts a test message. If that opens an incident that would not end by itself, a second message closes it.
func tryReceiver(ctx context.Context, transport http.RoundTripper, t config.Target, o Origin) (Answer, error) {
	f, now := formats[t.Format], time.Now().UTC().Truncate(time.Millisecond)
	e := event{
		Subject: subject{topicTest, rand.Text()}, Phase: opens, Kind: kindTest, State: kindTest, Time: now, Since: now, Cluster: o.Cluster,
		Text: "This is a test of the receiver " + t.Name + ". Nothing is wrong.",
	}
	if len(t.Namespaces) > 0 {
		e.Prefix = t.Namespaces[0]
	}
	send := func() (Answer, error) {
		m := f.next(batch{ID: rand.Text(), Events: []event{e}}, t, o)
		return post(ctx, transport, t, m.body)
	}

	got, err := send()
	if err == nil && f.pages && !f.forgets {
		e.Phase = closes
		got, err = send()
	}
	return got, err
}
