package recent

import "github.com/ticketing-io/ticketing/internal/base/units"

// Stored is a fact without its times, keys and programs. Its JSON form is part of the format of the stored problems.
type Stored struct {
	Kind         string   `json:"kind"`
	Severe       bool     `json:"severe,omitempty"`
	Neutral      bool     `json:"neutral,omitempty"`
	SlowsCommits bool     `json:"slows_commits,omitempty"`
	Title        string   `json:"title"`
	Place        string   `json:"place,omitempty"`
	Where        string   `json:"where,omitempty"`
	Who          string   `json:"who,omitempty"`
	Unit         string   `json:"unit,omitempty"`
	Headline     string   `json:"headline"`
	Summary      string   `json:"summary"`
	Detail       string   `json:"detail,omitempty"`
	Link         Link     `json:"link"`
	Links        []Link   `json:"links,omitempty"`
	Admins       []string `json:"admins,omitempty"`
	// Since is the time of the first occurrence that the sentences describe. It is 0 in the facts of 0.9.0.
	Since units.Millis `json:"since,omitempty"`
}

// Stored returns what is kept of a fact.
func (f *Fact) Stored() *Stored {
	return &Stored{
		Kind: f.Kind, Severe: f.Severe, Neutral: f.Neutral, SlowsCommits: f.SlowsCommits,
		Title: f.Title, Place: f.Place, Where: f.Where, Who: f.Who, Unit: f.Unit,
		Headline: f.Headline, Summary: f.Summary, Detail: f.Detail, Link: f.Link, Links: f.Links, Admins: f.Admins,
		Since: f.From,
	}
}

// Fact undoes Fact.Stored.
func (s *Stored) Fact() Fact {
	return Fact{
		Kind: s.Kind, Severe: s.Severe, SlowsCommits: s.SlowsCommits,
		Headline: s.Headline, Detail: s.Detail, Link: s.Link,
		Brief: Brief{
			Title: s.Title, Place: s.Place, Where: s.Where, Who: s.Who, Unit: s.Unit,
			Summary: s.Summary, Neutral: s.Neutral, Links: s.Links[:len(s.Links):len(s.Links)], Admins: s.Admins,
		},
	}
}
