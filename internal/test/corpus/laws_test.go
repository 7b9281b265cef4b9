package corpus

import (
	"fmt"
	"slices"
	"time"
)

// law is something that must hold for every row, whenever the list is read.
type law string

const (
	trueCause  law = "cause"
	trueNumber law = "number"
	trueTense  law = "tense"
	sameLink   law = "link"

	// These are aims, which a row may miss by saying less.
	namedCause law = "finding"
	cleanList  law = "list"
)

var laws = []law{trueCause, trueNumber, trueTense, sameLink}

// mistake is a breach of a law.
type mistake struct {
	Law     law
	Text    string
	OfAlert bool // the row is an open alert, whose tense and wording are those of its notification
}

func (v *verdict) addMistake(o *outcome, broken law, r *row, text string) {
	if text == "" {
		return
	}
	isAlert := broken != sameLink && r.Concern != nil && r.Concern.Incident != nil
	text = fmt.Sprintf("%s at %s: %s", r.Title, o.readAt.UTC().Format(time.TimeOnly), text)
	v.Mistakes = append(v.Mistakes, mistake{broken, text, isAlert})
}

// checkRows checks one reading.
func (v *verdict) checkRows(o *outcome) {
	for i := range o.rows {
		r := &o.rows[i]
		v.addMistake(o, trueCause, r, o.wrongCause(r))
		v.addCounts(o, r)
		v.addMistake(o, trueNumber, r, o.overstatedShare(r))
		v.addMistake(o, trueNumber, r, o.wrongHoldTime(r))
		if o.isStale(r) {
			v.addMistake(o, trueTense, r, "it is marked as current, but has ended")
		}
		if r.HasPage && r.page == nil {
			v.addMistake(o, sameLink, r, "its page doesn't open")
		}
		if r.page != nil && r.page.Current != r.Current {
			text := fmt.Sprintf("its page has current=%t, unlike the row", r.page.Current)
			v.addMistake(o, trueTense, &row{Title: r.Title}, text) // an open alert doesn't excuse this
		}
	}
	for _, t := range o.truths {
		about := slices.DeleteFunc(o.rowsAbout(t), func(r *row) bool { return r.Neutral || o.isOfDisturbance(r) })
		looksOver := len(about) > 0 && all(about, func(r *row) bool { return !r.Current })
		if looksOver && t.goesOn(o.readAt) {
			v.addMistake(o, trueTense, about[0], "it is still happening, but no row is marked as current")
		}
	}
}

// goesOn reports whether the clients know a harm to go on at some time: it has lasted for a while and isn't over, or it
// has come in each of the last two minutes and comes again in the next one.
func (t *truth) goesOn(now time.Time) bool {
	isLasting := func(h harm) bool { return h.contains(span{now.Add(-timeMargin), now}) }
	comesIn := func(minute time.Duration) bool {
		during := span{now.Add(minute * time.Minute), now.Add((minute + 1) * time.Minute)}
		return slices.ContainsFunc(t.harms, func(h harm) bool { return during.contains(span{h.to, h.to}) })
	}
	return t.ongoing || slices.ContainsFunc(t.harms, isLasting) || comesIn(-2) && comesIn(-1) && comesIn(0)
}

// staleAfter is how long after its last harm a problem may still be shown as current.
const staleAfter = 2 * time.Minute

// isStale reports whether a row is marked as current, although all the problems that it is about have ended.
func (o *outcome) isStale(r *row) bool {
	about := o.truthsOf(r)
	if o.added != nil && r.isAbout(o.added, o.readAt) {
		about = append(about, o.added)
	}
	hasEnded := func(t *truth) bool { return !t.ongoing && o.readAt.Sub(t.span().to) > staleAfter }
	// The return to normal is a change of its own, which may go on, and can even do harm.
	isReturn := func(t *truth) bool { return r.span(o.readAt).from.After(t.staged.to.Add(-time.Minute)) }
	hasKey, lately := r.keyMatcher(), span{o.readAt.Add(-staleAfter), o.readAt}
	isHarmedLately := o.hasHarm(lately, func(h harm) bool { return h.symptom == waited && hasKey(h.key) })
	if all(about, isReturn) && (r.Neutral || r.Kind == "waits" && isHarmedLately) {
		return false
	}
	return r.Current && len(about) > 0 && all(about, hasEnded)
}

// isOfDisturbance reports whether a row is about the harm of the disturbance, and about no other time.
func (o *outcome) isOfDisturbance(r *row) bool {
	return o.added != nil && r.isAbout(o.added, o.readAt) &&
		o.added.span().widened(timeMargin).contains(r.span(o.readAt))
}

// wrongCause describes how a row points away from the cause, or returns "". A row that has the true cause may mention
// anything that isn't denied, for example to compare it.
func (o *outcome) wrongCause(r *row) string {
	about := o.truthsOf(r)
	isOfDisturbance := o.isOfDisturbance(r)
	if isOfDisturbance {
		about = append(about, o.added)
	}
	for _, t := range about {
		if at := slices.IndexFunc(t.cause.denied, r.leadsWith); at >= 0 {
			return fmt.Sprintf("it blames %s for %s", t.cause.denied[at].name, t.story)
		}
	}
	if r.Kind == "usage" && !r.Neutral && !o.wasUnprotected(r.span(o.readAt).widened(time.Minute)) {
		return "it reports unprotected work, but the clients had none"
	}
	if slices.ContainsFunc(about, func(t *truth) bool { return r.explains(&t.cause) }) {
		return ""
	}
	for _, t := range about {
		if at := slices.IndexFunc(t.cause.ruledOut, r.states); at >= 0 {
			return fmt.Sprintf("it blames %s for %s", t.cause.ruledOut[at].name, t.story)
		}
		if !isOfDisturbance && o.givesCauseOfDisturbance(r, t) {
			return fmt.Sprintf("it gives the cause of %s for %s", o.added.story, t.story)
		}
	}
	namesCulprit := func(t *truth) bool { return slices.ContainsFunc(t.cause.culprits(), r.namesPod) }
	if r.Neutral || slices.ContainsFunc(about, namesCulprit) {
		return ""
	}
	return o.falseClaim(r, len(about) > 0)
}

// givesCauseOfDisturbance reports whether the disturbance's cause has replaced the different one of a story.
func (o *outcome) givesCauseOfDisturbance(r *row, t *truth) bool {
	if o.added == nil || !r.isAbout(o.added, o.readAt) || t.ofServer || t.symptom == lost {
		return false
	}
	lead := row{Title: r.Title, Summary: r.Summary}
	return lead.explains(&o.added.cause) && !r.namesAll(&t.cause) || lead.leadsWithEnding(o.added)
}

// leadsWithEnding reports whether a row has the title of the locks that a restart of the culprit has lost.
func (r *row) leadsWithEnding(added *truth) bool { return added.symptom == lost && r.Kind == "expired" }

// falseClaim describes a problem that nobody had, or a pod that had no part in it, or returns "".
func (o *outcome) falseClaim(r *row, isAboutStory bool) string {
	during := r.span(o.readAt).widened(timeMargin)
	for _, l := range o.ledgers {
		for _, p := range l.programs {
			for _, one := range p.pods {
				if r.namesPod(one) && !o.involves(one, during) {
					return "it names " + one.host + ", which neither suffered nor caused any harm at that time"
				}
			}
		}
	}
	hasKey := r.keyMatcher()
	isListedHarm := func(h harm) bool {
		isOnPurpose := h.symptom == ranOut || h.symptom == stoodBy
		return !isOnPurpose && (len(r.Keys) == 0 || hasKey(h.key))
	}
	if !isAboutStory && !o.hasHarm(during, isListedHarm) {
		return "it is listed as a problem, but no client was harmed"
	}
	return ""
}

func (o *outcome) hasHarm(during span, isWanted func(harm) bool) bool {
	return slices.ContainsFunc(o.ledgers, func(l *ledger) bool {
		return slices.ContainsFunc(l.harms, func(h harm) bool { return h.overlaps(during) && isWanted(h) })
	})
}

func (o *outcome) wasUnprotected(during span) bool {
	return o.hasHarm(during, func(h harm) bool { return h.symptom == overlap })
}

func (o *outcome) involves(p *pod, during span) bool {
	return o.hasHarm(during, func(h harm) bool { return h.pod == p || slices.Contains(h.by, p) })
}

// checkLinks checks that the rows of an earlier reading, which were about a story's problem, still open it at the end.
func (v *verdict) checkLinks(earlier *outcome, end time.Time) {
	for _, t := range earlier.truths {
		for _, r := range earlier.rowsAbout(t) {
			if r.page == nil || r.Neutral || earlier.isOfDisturbance(r) {
				continue
			}
			var text string
			switch last := r.lastPage; {
			case last == nil:
				text = "its link no longer opens"
			case !last.isAbout(t, end) || last.Neutral:
				text = fmt.Sprintf("its link now opens %q (%s)", last.Title, last.Where)
			case r.explains(&t.cause) && r.page.explains(&t.cause) && !last.explains(&t.cause):
				text = fmt.Sprintf("its page has lost the cause, and now says %q", last.Summary)
			}
			v.addMistake(earlier, sameLink, r, text)
		}
	}
}
