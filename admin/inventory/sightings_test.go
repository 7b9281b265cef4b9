package inventory

import (
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/server"
)

func TestTheLastUseFollowsATokenThroughItsRotation(t *testing.T) {
	var s Sightings
	leave := func(name string, second int64, reason server.CloseReason) {
		s.ClientLeft(server.ClosedConnection{Connection: server.Connection{Client: name}, At: time.Unix(second, 0), Reason: reason})
	}
	s.Configure([]config.Token{config.NewToken("web", []byte("old")), config.NewToken("web.new", []byte("new"))})
	leave("web.new", 1, server.ClosedByClient)
	leave("web", 2, server.ClosedByClient)
	leave("batch", 3, server.ClosedByClient)
	s.Configure([]config.Token{config.NewToken("web", []byte("new")), config.NewToken("batch", []byte("other"))})
	leave("web", 4, server.ClosedRevoked)

	got := s.Tokens([]server.Connection{{Client: "batch"}, {Client: "batch"}, {}})
	want := []Token{{Name: "web", LastSeen: time.Unix(1, 0)}, {Name: "batch", Connections: 2}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
