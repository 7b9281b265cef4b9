package feed

import (
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// Protocol is the WebSocket subprotocol.
const Protocol = "ticketing.console.v2"

// partRows is the maximum number of rows in a part of a snapshot. That is about 30 KiB.
const partRows = 100

type helloFrame struct {
	Type   string `json:"type"`
	Epoch  string `json:"epoch"`
	Seq    uint64 `json:"seq"`
	Node   string `json:"node"`
	Leader string `json:"leader"`
	Now    int64  `json:"now"`
}

type snapshotFrame struct {
	Type    string       `json:"type"`
	Seq     uint64       `json:"seq"`
	Part    int          `json:"part"`
	Parts   int          `json:"parts"`
	Now     int64        `json:"now"`
	Rows    []table.Form `json:"rows"`
	Total   int          `json:"total"`
	Matched int          `json:"matched"`
}

type deltaFrame struct {
	Type    string       `json:"type"`
	Seq     uint64       `json:"seq"`
	Now     int64        `json:"now"`
	Upserts []table.Form `json:"upserts"`
	Deletes []string     `json:"deletes"`
	Total   int          `json:"total"`
	Matched int          `json:"matched"`
}

type eventFrame struct {
	Type  string    `json:"type"`
	Event toldEvent `json:"event"`
}

type toldEvent struct {
	events.Form
	Words apitypes.Words `json:"words"`
}

type droppedFrame struct {
	Type    string `json:"type"`
	Dropped uint64 `json:"dropped"`
	// The events were dropped between these Unix times. A busy browser can read the frame much later.
	From int64 `json:"from_ms"`
	To   int64 `json:"to_ms"`
}

type statsFrame struct {
	Type  string `json:"type"`
	Now   int64  `json:"now"`
	Stats any    `json:"stats"`
}

type plainFrame struct {
	Type   string `json:"type"`
	Reason string `json:"reason,omitempty"`
}

// The reasons why a feed ends.
const (
	byeSession = "session_ended"
	byeDrain   = "drain"
	byeLeader  = "leader_changed"
	byeRequest = "bad_request"
)

// subscription is the selection of keys and events that a console shows.
type subscription struct {
	query         *table.Query // nil for no keys
	mine          bool         // query.Within follows the user's namespaces
	offset, limit int
	events        bool
	filter        events.Filter
}

// request is a frame from a console.
type request struct {
	Type     string        `json:"type"` // subscribe or resume
	Query    *requestQuery `json:"query"`
	Events   bool          `json:"events"`
	EventKey string        `json:"event_key"`
	Renewals bool          `json:"renewals"` // include the renewals of EventKey
	Epoch    string        `json:"epoch"`
	Seq      uint64        `json:"seq"`
}

type requestQuery struct {
	table.Query
	Mine   bool `json:"mine"`
	Offset int  `json:"offset"`
	Limit  int  `json:"limit"`
}

// maxOffset is the limit for the offset of a window.
const maxOffset = wire.MaxKeysSingle

// parse decodes and checks a frame from a console.
func parse(data []byte) (request, subscription, error) {
	var r request
	if err := safedecode.Settings.JSON(data, &r); err != nil {
		return r, subscription{}, fmt.Errorf("invalid frame: %w", err)
	}
	if r.Type != "subscribe" && r.Type != "resume" {
		return r, subscription{}, errors.New("type must be subscribe or resume")
	}
	if len(r.EventKey) > wire.MaxKey || !utf8.ValidString(r.EventKey) {
		return r, subscription{}, fmt.Errorf("event_key must be at most %d bytes of UTF-8", wire.MaxKey)
	}
	s := subscription{events: r.Events, filter: events.Filter{Key: r.EventKey, Renewals: r.Renewals}}
	if r.Query == nil {
		return r, s, nil
	}
	q := r.Query.Query
	if err := q.Check(); err != nil {
		return r, s, err
	}
	if r.Query.Offset < 0 || r.Query.Offset > maxOffset || r.Query.Limit < 1 || r.Query.Limit > table.MaxRows {
		return r, s, fmt.Errorf("offset must be 0 to %d, and limit 1 to %d", maxOffset, table.MaxRows)
	}
	s.query, s.offset, s.limit = &q, r.Query.Offset, r.Query.Limit
	s.mine = r.Query.Mine
	return r, s, nil
}
