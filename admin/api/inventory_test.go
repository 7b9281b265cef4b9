package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/inventory"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

func TestSettingsAddUpTheNodesAndNameThoseThatDoNotAnswer(t *testing.T) {
	w := newWorld(t)
	w.node.state = node.State{Clustered: true, ID: "n1"}
	w.api.Inventory = func() inventory.Inventory {
		return inventory.Inventory{
			Tokens:    []inventory.Token{{Name: "web", Connections: 1}},
			Receivers: []inventory.Receiver{{Name: "chat", Last: &inventory.Delivery{At: time.Unix(1, 0), Error: "refused"}}},
		}
	}
	const other = `{"client_tokens":[{"name":"revoked"},{"name":"web","connections":2,"last_seen":"2027-01-01T00:00:00Z"}],
		"receivers":[{"name":"chat","last_delivery":{"at":"2027-01-02T00:00:00Z"}}]}`
	for want, failure := range map[string]error{
		`[{"name":"web","connections":3,"last_seen":"2027-01-01T00:00:00Z"}]`: nil,
		`"last_delivery":{"at":"2027-01-02T00:00:00Z"}`:                       nil,
		`"unanswered":["n2"]`: errors.New("connection refused"),
	} {
		w.api.Ask = func(_ context.Context, _ replica.Member, _ string, _ url.Values, into any) error {
			return errors.Join(failure, json.Unmarshal([]byte(other), into))
		}
		if got := w.as(access.Admin, http.MethodGet, "/settings", "").Body.String(); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
