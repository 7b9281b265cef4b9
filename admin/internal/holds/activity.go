package holds

import (
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// Activity says when a program, a client or a key had holds.
type Activity struct {
	Holds  Tally         `json:"holds"`
	Break  apitypes.Span `json:"longest_break"`
	Usual  units.Millis  `json:"second_break_ms"`
	Held   units.Millis  `json:"held_ms"`
	Wait   Wait          `json:"longest_wait"`
	InARow int           `json:"most_in_a_row,omitempty"` // the holds in a client's or a key's largest burst
}

// Wait is the time from a request to its grant.
type Wait struct {
	apitypes.Span
	Standby bool `json:"standby,omitempty"`
}

func (a *Activity) add(u *use) {
	if a.Holds.Count > 0 {
		a.addBreak(apitypes.Span{From: u.To, To: a.Holds.From})
	}
	a.Holds.add(u)
	a.Held += u.Length()
	if u.wait.Length() > a.Wait.Length() {
		a.Wait = u.wait
	}
}

func (a *Activity) addBreak(idle apitypes.Span) {
	if idle.Length() > a.Break.Length() {
		a.Break, idle = idle, a.Break
	}
	a.Usual = max(a.Usual, idle.Length())
}

// Client describes one client's part of a row.
type Client struct {
	Activity
	MostAtOnce int           `json:"most_at_once"`
	Peak       apitypes.Span `json:"peak"` // the longest time with that many holds

	starts []units.Millis // sorted; of the holds that were in progress when the last added one ended
}

func (c *Client) add(u *use) {
	c.Activity.add(u)

	inProgress, _ := slices.BinarySearch(c.starts, u.To)
	c.starts = c.starts[:min(inProgress, maxNames-1)]
	place, _ := slices.BinarySearch(c.starts, u.From)
	c.starts = slices.Insert(c.starts, place, u.From)

	atOnce := len(c.starts)
	together := apitypes.Span{From: c.starts[atOnce-1], To: u.To}
	isLongerPeak := atOnce == c.MostAtOnce && together.Length() > c.Peak.Length()
	if atOnce > c.MostAtOnce || isLongerPeak {
		c.MostAtOnce, c.Peak = atOnce, together
	}
}
