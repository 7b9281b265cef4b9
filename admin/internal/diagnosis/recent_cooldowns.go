package diagnosis

import (
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/admin/internal/holds"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// cooldownFacts reports the cooldowns that one program began to use for a pattern, after it had settled on another.
func (v *review) cooldownFacts(all []*hold) (facts []recent.Fact) {
	var groups [][]*hold
	for _, h := range filtered(all, func(h *hold) bool { return h.Cooldown > 0 }) {
		i := slices.IndexFunc(groups, func(group []*hold) bool { return holds.SameCooldown(group[0].Cooldown, h.Cooldown) })
		if i < 0 {
			groups = append(groups, []*hold{h})
		} else {
			groups[i] = append(groups[i], h)
		}
	}
	if len(groups) > maxValues {
		return nil
	}
	for i := 1; i < len(groups); i++ {
		changed, old := groups[i], groups[0]
		if len(endedIn(old, 0, changed[0].To)) > 1 && replaces(changed, old) {
			facts = append(facts, v.cooldownFact(changed, old))
		}
	}
	return facts
}

// cooldownFact describes a changed cooldown. It is a problem if requests are turned away, and none were in the same time before.
func (v *review) cooldownFact(changed, old []*hold) recent.Fact {
	f, last := holdsFact(kindUsage, "Cooldown changed", changed), lastOf(changed)
	was, is := spokenMillis(old[0].Cooldown), spokenMillis(changed[0].Cooldown)
	f.Neutral, f.Unit = true, ""
	f.Place += " " + is
	f.Summary = fmt.Sprintf("The cooldown changed from %s to %s.", was, is)
	f.Detail = whoAcquired(changed) + whatRemained(was, changed, old)
	if changed[0].Cooldown < old[0].Cooldown {
		return f
	}

	cooling := recent.Occurrence{From: changed[0].To, To: min(last.To+last.Cooldown, v.past.Now)}
	f.Cover(cooling.From, cooling.To)
	leadToKey(&f, cooling, last.Key)
	if n := v.past.TurnedAway(last.Key, cooling.From, cooling.To); n > 0 {
		f.Summary += fmt.Sprintf(" At least %s then didn't get the lock.", recent.Count(n, "request"))
		f.Neutral = v.past.TurnedAway(last.Key, f.From-(cooling.To-cooling.From), f.From-1) > 0
	}
	return f
}
