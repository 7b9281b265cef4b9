package listing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// This file words the rows and the pages that have open findings.

// maxSentences is how many of a row's findings get their sentence.
const maxSentences = 20

// idOf returns the ID of a finding's row without episodes. Links in notifications have it.
func idOf(f *finding.Finding) string {
	place := cmp.Or(f.Name(), f.Where())
	if len(f.Keys) > 0 {
		place = f.Where()
	}
	place = f.Kind.Group + "/" + place
	if f.Kind.About == finding.OfJobs {
		place = f.Incident.ID + "/" + place
	}
	return f.Title() + "/" + place
}

// codeOf returns the code of a finding's row, which equals that of an episode about the same thing.
func codeOf(f *finding.Finding) string {
	switch {
	case f.JobState == "", isOfHosts(f):
		return ""
	case f.JobState == jobs.Failing:
		return string(problems.FailedRun)
	}
	return problems.AlertCode(f.JobState)
}

func isOfHosts(f *finding.Finding) bool {
	return f.Kind == finding.HostIncident || f.Kind == finding.HostsIncident
}

// spanOf returns zero if a finding's start isn't known.
func spanOf(f *finding.Finding, now units.Millis) units.Span {
	if f.Since.IsZero() {
		return units.Span{}
	}
	return units.Span{From: units.UnixMillis(f.Since), To: now}
}

// rowOf returns the row of a finding by itself.
func rowOf(f *finding.Finding, asked units.Span, now units.Millis) problems.Row {
	sentences := f.Sentences()
	r := problems.Row{ID: idOf(f), Current: true, Keys: f.Keys[:min(len(f.Keys), maxSentences)], Programs: f.Programs}
	r.Description = problems.Description{
		Kind: f.Kind.Group, Severe: f.IsSevere(), Neutral: f.Kind.Neutral, Title: f.Title(), Code: codeOf(f),
		Where: f.Where(), Who: f.Client, Summary: sentences[0], Run: f.Run,
	}
	if len(sentences) > 1 {
		r.Detail = strings.Join(sentences, "\n")
	}
	if f.IsAboutNodes() { // the other sentences say which nodes are missing
		r.Summary = strings.Join(sentences, " ")
	}
	for _, link := range f.Links {
		r.Links = append(r.Links, problems.PageLink(link))
	}
	if during := spanOf(f, now); during.From != 0 {
		r.From, r.To, r.Chart = during.From, during.To, problems.ChartOf([]problems.Count{{Span: during}}, asked)
	}
	return r
}

// isShared reports whether the row is about other jobs than its first finding.
func (p *Problem) isShared() bool {
	isBadJob := func(f *finding.Finding) bool { return f.Kind == finding.BadJob }
	return p.isPart || len(p.Findings.Where(isBadJob)) > 1
}

// isLed reports whether the first finding's words come before those of the episodes. They don't for a job whose trouble
// began otherwise: a hung run that is killed has not just failed.
func (p *Problem) isLed() bool {
	f := &p.Findings[0]
	beganOtherwise := f.Kind.About == finding.OfJob && codeOf(f) != p.Of.Parts[0].Fact().Code
	return f.Kind.Role == finding.Leads && !beganOtherwise && !p.isShared()
}

// describe sets the row and the concern.
func (p *Problem) describe(asked units.Span, now units.Millis) {
	if p.Of != nil {
		p.Row = p.Of.Row(asked, now)
	}
	if len(p.Findings) == 0 {
		return
	}
	f := &p.Findings[0]
	if !p.isShared() && !f.Kind.Neutral {
		p.Concern = new(f.Concern())
	}
	own := rowOf(f, asked, now)
	if p.Of == nil {
		p.Row = own
		return
	}

	past := p.Description
	if isOfJobs(f) { // the finding says how it went on
		p.Summary = p.Of.Parts[0].Fact().Summary
	}
	if p.isLed() {
		p.lead(own)
	} else {
		p.follow(own)
	}
	p.Severe, p.Current = own.Severe || past.Severe, p.Current || p.Findings.Has(p.keepsCurrent)
	for _, one := range p.Findings[:min(len(p.Findings), maxSentences)] {
		p.Keys = problems.Union(p.Keys, one.Keys[:min(len(one.Keys), maxSentences)]...)
		p.Programs = problems.Union(p.Programs, one.Programs...)
	}
	for _, link := range slices.Concat(past.Links, own.Links) {
		if !slices.ContainsFunc(p.Links, func(other problems.PageLink) bool { return other.Text == link.Text }) {
			p.Links = append(slices.Clip(p.Links), link)
		}
	}
}

func isOfJobs(f *finding.Finding) bool {
	return f.Kind.About == finding.OfJob || f.Kind.About == finding.OfJobs
}

// keepsCurrent is false for a warning that outlasts its rejections, and for a pause that has skipped no run.
func (p *Problem) keepsCurrent(f *finding.Finding) bool {
	e := p.Of.Main()
	return f.Kind.Role != finding.Remarks || e.Cause.Kind == problems.Paused && e.To >= units.UnixMillis(f.Since)
}

// lead puts the first finding's row before the episodes, which supply the cause and the counts.
func (p *Problem) lead(own problems.Row) {
	f, past := &p.Findings[0], p.Description
	p.Description = own.Description
	p.Who, p.Unit, p.Run = cmp.Or(own.Who, past.Who), past.Unit, cmp.Or(own.Run, past.Run)
	p.Detail = strings.TrimSpace(past.Summary + "\n" + past.Detail)
	if f.Kind.About == finding.OfWaits {
		p.Detail = strings.Join(append(f.Sentences()[1:], p.Detail), "\n")
	}
	p.Cover(units.Span{From: own.From, To: own.To})
	switch {
	case p.Of.Main().Fact != nil:
	case f.Kind.About == finding.OfCycle: // its waits will belong to its record
		p.ID = own.ID
	case isOfHosts(f):
		p.ID = strings.TrimSuffix(p.ID, problems.AllJobs) + problems.AllJobs
	}
}

// follow adds the findings to the row of the episodes.
func (p *Problem) follow(own problems.Row) {
	f := &p.Findings[0]
	if isOfJobs(f) {
		p.Kind = finding.BadJob.Group
		if own.Code != p.Code || own.Neutral {
			p.Summary += " Now: " + own.Summary
		}
		return
	}
	if f.Kind.About != finding.OfLimit {
		p.Kind, p.Neutral = own.Kind, own.Neutral
	}
	if f.Kind.Role == finding.Titles {
		p.Title = own.Title
	}
	var holds []string
	hasUntoldHolder := func(one *finding.Finding) bool { return one.Holder != "" && !p.isTold(one) }
	for _, one := range p.Findings.Where(hasUntoldHolder) {
		holds = append(holds, one.Key()+" by "+one.Holder)
	}
	if holds != nil {
		p.Summary += " Held now: " + problems.List(holds) + "."
	}
	p.Detail = strings.TrimSpace(strings.Join(append(p.present(), p.Detail), "\n"))
}

// isTold reports whether the episodes' cause is the very hold that a finding is about. Its sentence would only repeat
// that, with figures of another moment.
func (p *Problem) isTold(f *finding.Finding) bool {
	c := &p.Of.Main().Cause
	return f.Token != 0 && f.Token == c.Token && len(c.Chain) == 0
}

// present returns the findings' sentences. Several findings each begin with their key.
func (p *Problem) present() (sentences []string) {
	for _, f := range p.Findings[:min(len(p.Findings), maxSentences)] {
		own := f.Sentences()
		if len(p.Findings) > 1 && f.Key() != "" {
			own[0] = f.Key() + ": " + own[0]
		}
		if p.Of != nil && !p.isLed() && p.isTold(&f) {
			own = own[1:]
		}
		sentences = problems.Union(sentences, own...)
	}
	return sentences
}

// explanation returns what the row's page says.
func (p *Problem) explanation(now units.Millis) problems.Explanation {
	if len(p.Findings) == 0 {
		return p.Of.Explanation(now)
	}
	f, present := &p.Findings[0], p.present()
	if p.Of == nil {
		during := cmp.Or(spanOf(f, now), units.Span{From: now, To: now})
		return problems.Explanation{
			Symptom: problems.OfServer, Harm: present[0], Present: present[1:], Keys: p.Keys,
			Times: []units.Span{during}, Last: during, Explained: during, Counts: []problems.Count{},
		}
	}
	x := p.Of.Explanation(now)
	if !p.isLed() {
		x.Present = present
		return x
	}
	x.Present = present[1:]
	switch isOfJob := f.Kind.About == finding.OfJob; {
	case isOfJob && x.Symptom == problems.JobAlert: // its episodes only count the alerts
		x.Harm, x.Cause = present[0], ""
	case isOfJob && x.Symptom == problems.FailedRun && f.Run.Token != 0: // the cause describes the same run
	case f.Kind.About == finding.OfCycle:
		x.Harm, x.Cause, x.Keys = present[0], x.Harm, f.Keys
	default:
		x.Harm = present[0]
	}
	return x
}
