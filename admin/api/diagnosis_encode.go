package api

import (
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/admin/internal/listing"
)

// These functions copy the results of package diagnosis into the released types. With aliases, a release would freeze that package.

// convertAll converts each element. It keeps nil and empty lists apart, as JSON does.
func convertAll[From, To any](list []From, convert func(From) To) []To {
	if list == nil {
		return nil
	}
	converted := make([]To, len(list))
	for i, element := range list {
		converted[i] = convert(element)
	}
	return converted
}

func encodeHealth(h diagnosis.Health) Health {
	return Health{
		State:      h.State,
		Problems:   convertAll(h.Problems, encodeNotice),
		Deadlocks:  convertAll(h.Deadlocks, encodeDeadlock),
		Warnings:   convertAll(h.Warnings, encodeNotice),
		Advisories: convertAll(h.Advisories, encodeNotice),
	}
}

func encodeNotice(n diagnosis.Notice) Notice {
	encoded := Notice{Message: n.Message, Hint: n.Hint, Name: n.Name, Kind: n.Kind, Topic: n.Topic, Node: n.Node, Away: n.Away}
	if n.WithoutKeys != nil {
		encoded.WithoutKeys = new(encodeNotice(*n.WithoutKeys))
	}
	return encoded
}

func encodeDeadlock(d diagnosis.Deadlock) Deadlock {
	return Deadlock{Notice: encodeNotice(d.Notice), Key: d.Key, Token: d.Token, Client: d.Client}
}

func encodeAttention(a *diagnosis.Attention) *attention {
	return &attention{Items: convertAll(a.Items, encodeConcern), AllClear: a.AllClear, Causes: (*causeCounts)(a.Causes)}
}

func encodeConcern(c diagnosis.Concern) concern {
	return concern{
		Kind:     c.Kind,
		Label:    c.Label,
		Severe:   c.Severe,
		Key:      c.Key,
		Lines:    convertAll(c.Lines, encodeNotice),
		Links:    convertAll(c.Links, func(l diagnosis.PageLink) pageLink { return pageLink(l) }),
		Stop:     (*stopTarget)(c.Stop),
		Pause:    (*pauseTarget)(c.Pause),
		Sources:  convertAll(c.Sources, func(s diagnosis.HoldSource) holdSource { return holdSource(s) }),
		Headline: c.Headline,
		Commands: convertAll(c.Commands, func(c diagnosis.Command) command { return command(c) }),
		Incident: (*openIncident)(c.Incident),
	}
}

func encodeProblem(p listing.Problem) problemRow {
	row := problemRow{Row: p.Row, HasPage: true}
	if p.Concern != nil {
		row.Concern = new(encodeConcern(*p.Concern))
	}
	return row
}
