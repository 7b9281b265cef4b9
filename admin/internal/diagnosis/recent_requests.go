package diagnosis

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/grouping"
	"github.com/ticketing-io/ticketing/internal/recent"
	"github.com/ticketing-io/ticketing/internal/requests"
)

const (
	// maxChangeLines is how many programs a fact describes, and maxLineChanges how many changes of each.
	maxChangeLines = 3
	maxLineChanges = 3
	// changeSlack is how far apart the times of two changes may be that have one cause.
	changeSlack = 20 * time.Second
	// minCountGap is the shortest gap in the request counts that is reported. Each leader change leaves a shorter one.
	minCountGap = 30 * time.Second
)

const titleSlowerCommits = "Slower commits"

// changeKind has the words for one kind of change. Its rows have no count if unit is empty.
type changeKind struct {
	kind                   string
	fell                   bool
	problem, neutral, unit string
}

// changeKinds has the most telling kind first. It lacks expiries, which come from the history. A rate is never a problem.
var changeKinds = []changeKind{
	{"failed", false, "Requests failed", "More failed requests", "request"},
	{"hold", true, "Locks released at once", "Shorter holds", "hold"},
	{"hold", false, "Much longer holds", "Longer holds", "hold"},
	{"wait", false, titleLongWaits, "Longer waits", "wait"},
	{"cancelled", false, "Requests cancelled", "More cancellations", "request"},
	{"commit", false, recent.SlowCommits, titleSlowerCommits, ""},
	{"rate", true, "", "Fewer requests", ""},
	{"rate", false, "", "More requests", ""},
}

// indexOfKind returns a change's index in changeKinds, or -1.
func indexOfKind(c requests.Change) int {
	return slices.IndexFunc(changeKinds, func(k changeKind) bool { return k.kind == c.Kind && k.fell == c.Fell })
}

// addChanges adds a fact for each kind of change and key pattern. The largest incident of each explains it.
func (v *review) addChanges() {
	changes := slices.DeleteFunc(v.withoutFalseBlame(v.past.Requests.Changes), v.isLoneWait)
	for _, group := range groupChanges(changes) {
		deadlock, rejection := v.deadlockBehind(group[0]), v.rejectionBehind(group)
		switch {
		case rejection != nil:
			rejection.Detail += "\n" + changeDetail(group)
			rejection.Current = rejection.Current || group[0].Ongoing
		case deadlock != nil && group[0].Kind == "failed":
			addFailures(deadlock, group[0])
		case deadlock == nil && !v.isExplained(group[0]):
			v.addOrJoin(v.changeFact(group))
		}
	}

	var missing recent.Fact
	for _, g := range v.past.Requests.Gaps {
		if g.To-max(g.From, v.From) >= minCountGap.Milliseconds() {
			missing.Cover(g.From, g.To)
		}
	}
	v.addGap(missing.From, missing.To, "Request counts are missing.")
	unlisted := v.past.Requests.Unlisted
	v.addGap(unlisted.From, unlisted.To, "There were more problems with requests than can be listed. Choose a shorter time range.")
	if step := v.past.Requests.Step; step >= time.Minute.Milliseconds() {
		text := "Requests are compared in steps of " + spokenMillis(step) + ", which can hide brief changes."
		v.Gaps = append(v.Gaps, recent.Gap{From: v.From, To: v.To, Text: text, Partial: step == time.Minute.Milliseconds()})
	}
}

// withoutFalseBlame removes the holders from the changes that happened only while the server was slow or down.
// It blames a program instead of one client if its other clients had slowed down too.
func (v *review) withoutFalseBlame(changes []requests.Change) []requests.Change {
	var slowServer []requests.Span
	for _, o := range v.past.Outages {
		slowServer = append(slowServer, requests.Span{From: o.From / 1000, To: o.To / 1000})
	}
	for _, c := range changes {
		if c.Kind == "commit" && !c.Mild {
			slowServer = append(slowServer, c.Span)
		}
	}
	changes = slices.Clone(changes)
	for i, c := range changes {
		if slices.ContainsFunc(slowServer, func(s requests.Span) bool { return liesWithin(c.Span, s) }) {
			changes[i].Holder = ""
			continue
		}
		allSlowed := func(other requests.Change) bool {
			isOfHolder := other.Program == grouping.Program(c.Holder) && other.Pattern == c.Pattern
			return isLongerHold(other) && isOfHolder && other.Client == "" && !other.Single && other.From < c.To && c.From < other.To
		}
		if c.Holder != "" && slices.ContainsFunc(changes, allSlowed) {
			changes[i].Holder, changes[i].Client = grouping.Program(c.Holder), ""
		}
	}
	return changes
}

// isLoneWait reports whether a change comes down to one wait, which was harmless or can be due to a failover.
// If that wait was long, addLongWaits lists it.
func (v *review) isLoneWait(c requests.Change) bool {
	return c.Kind == "wait" && c.Single && (!c.Harmful || v.hadFailoverIn(c.From, c.To))
}

func isLongerHold(c requests.Change) bool { return c.Kind == "hold" && !c.Fell }

// isExplained reports whether a fact from the nodes' measurements or from the history already says more than a change.
func (v *review) isExplained(c requests.Change) bool {
	return slices.ContainsFunc(v.Facts, func(f recent.Fact) bool {
		hasItsCommits := c.Kind == "commit" && (f.Kind == "disk" || f.Kind == "commits")
		hasItsWaits := !c.Harmful && (c.Kind == "wait" || c.Kind == "hold") && f.Kind == "waits" && f.Place == c.Pattern
		hasItsKey := !c.Harmful && c.Single && !f.Neutral && hasKey(f.Keys, c.Key)
		if f.Kind == "outage" {
			return !c.Harmful && slices.ContainsFunc(f.Occurrences, func(o recent.Occurrence) bool { return isEffectOf(c, o) })
		}
		return (hasItsCommits || hasItsWaits || hasItsKey) && f.HappenedIn(c.From-c.Step, c.To)
	})
}

// isEffectOf reports whether a change happened only during an outage, or while the clients returned.
func isEffectOf(c requests.Change, outage recent.Occurrence) bool {
	return c.To > outage.From && liesWithin(c.Span, requests.Span{From: outage.From - c.Step, To: outage.To + c.Step})
}

// addOrJoin adds a fact, or adds its times to the one with the same row. A current fact tells the story.
func (v *review) addOrJoin(f recent.Fact) {
	at := slices.IndexFunc(v.Facts, func(other recent.Fact) bool { return other.ID() == f.ID() })
	if at < 0 {
		v.Facts = append(v.Facts, f)
		return
	}
	first := &v.Facts[at]
	if f.Current && !first.Current {
		*first, f = f, *first
	}
	if f.Kind != first.Kind { // the history and the request counts can have the same waits
		f.Occurrences = slices.DeleteFunc(f.Occurrences, func(o recent.Occurrence) bool { return first.HappenedIn(o.From, o.To) })
		first.AtLeast = true
	}
	for _, o := range f.Occurrences {
		first.Add(o)
	}
	if f.Where != first.Where {
		first.Where = first.Place
	}
	if f.Who != first.Who && len(first.Programs) > 0 {
		first.Who = first.Programs[0]
	}
	news := filtered(strings.Split(f.Detail, "\n"), func(line string) bool { return !strings.Contains(first.Detail, line) })
	if len(news) > 0 && !strings.Contains(first.Detail, anotherTime) {
		first.Detail += anotherTime + strings.Join(news, "\n")
	}
	first.Keys, first.Programs = union(first.Keys, f.Keys), union(first.Programs, f.Programs)
	first.AddLinks(f.Links)
}

// anotherTime introduces the second story in a fact's detail, which is also the last.
const anotherTime = "\nAlso in this range:\n"

// union returns the names of both lists, without empty ones.
func union(names, more []string) []string {
	for _, name := range more {
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func liesWithin(inner, outer requests.Span) bool {
	slack := changeSlack.Milliseconds()
	return inner.From >= outer.From-slack && inner.To <= outer.To+slack
}

// groupChanges groups the changes of one pattern at one time. Harmful changes come first, and then the order of changeKinds applies.
func groupChanges(changes []requests.Change) (groups [][]requests.Change) {
	rank := func(c requests.Change) int {
		if c.Harmful {
			return indexOfKind(c)
		}
		return len(changeKinds) + indexOfKind(c)
	}
	changes = slices.DeleteFunc(slices.Clone(changes), func(c requests.Change) bool { return indexOfKind(c) < 0 })
	slices.SortStableFunc(changes, func(x, y requests.Change) int { return cmp.Or(rank(x)-rank(y), cmp.Compare(y.Count, x.Count)) })
	for _, c := range changes {
		at := slices.IndexFunc(groups, func(group []requests.Change) bool { return belongsTo(c, group[0]) })
		if at < 0 {
			at, groups = len(groups), append(groups, nil)
		}
		groups[at] = append(groups[at], c)
	}
	for i, group := range groups {
		groups[i] = append(group, filtered(changes, func(c requests.Change) bool { return alsoExplains(c, group) })...)
	}
	return groups
}

// alsoExplains reports whether a change has a cause that a group of failures lacks. One slowdown or flood can cause several such groups.
func alsoExplains(c requests.Change, group []requests.Change) bool {
	main := group[0]
	isCause := isLongerHold(c) && !c.Single || c.Kind == "rate" && !c.Fell
	isKnown := slices.ContainsFunc(group, func(own requests.Change) bool { return own.Kind == c.Kind && own.Program == c.Program })
	return main.Kind == "failed" && isCause && !isKnown && placeOfChange(c) == placeOfChange(main) && liesWithin(main.Span, c.Span)
}

// belongsTo reports whether a change is a part of the incident that main stands for. One that outlasts it needs its own row.
func belongsTo(c, main requests.Change) bool {
	outlasts := c.Ongoing && c.To > main.To+changeSlack.Milliseconds()
	isOwnProblem := c.Harmful && c.Kind != main.Kind && (c.Fell || c.To-c.From > 2*(main.To-main.From+changeSlack.Milliseconds()))
	isAtSameTime := liesWithin(c.Span, main.Span) || liesWithin(main.Span, c.Span)
	isItsWait := main.Pattern == anyKey && c.Kind == "wait" && c.Program == main.Program
	isInSamePlace := placeOfChange(c) == placeOfChange(main) || isItsWait
	return isInSamePlace && isAtSameTime && !outlasts && !isOwnProblem
}

// anyKey is the pattern of a change in a program's total whose keys have nothing in common.
const anyKey = "*"

// allKeys is the place of a change in the whole server.
const allKeys = "all keys"

func placeOfChange(c requests.Change) string {
	if c.Pattern == anyKey {
		return c.Program
	}
	return c.Pattern
}

// changeFact describes an incident, whose first change stands for it.
func (v *review) changeFact(group []requests.Change) recent.Fact {
	main := group[0]
	words := changeKinds[indexOfKind(main)]
	f := recent.Fact{Kind: "requests", Detail: changeDetail(group)}
	f.Name(words.problem, placeOfChange(main), words.unit)
	if !main.Harmful {
		f.Title, f.Neutral = words.neutral, true
	}
	f.Where, f.Who = cmp.Or(main.Key, f.Place), cmp.Or(main.Client, main.Program)
	f.Headline = f.Title + ": " + cmp.Or(f.Where, allKeys)
	f.Summary, f.Current = main.Text, main.Ongoing && !main.Single
	if main.Single {
		f.Unit = ""
	}
	if f.Unit == "request" {
		f.Described = main.Count
	}
	for _, c := range group {
		if indexOfKind(c) == indexOfKind(main) {
			v.addSteps(&f, c)
		}
		f.Keys, f.Programs = union(f.Keys, []string{c.Pattern, c.Key}), union(f.Programs, []string{c.Program})
	}
	if main.Pattern == anyKey && len(f.Keys) > 1 { // the other changes of the incident know better
		f.Keys = f.Keys[1:]
		f.Where = f.Keys[0]
	}
	f.LinkTo("Show the requests", "requests", "pattern", main.Pattern, "program", main.Program)
	if main.Kind == "commit" {
		v.addCommitEffects(&f)
		return f
	}
	isAboutOneKey := f.Where == main.Pattern && f.Where != "" && !grouping.IsPattern(f.Where)
	if isAboutOneKey {
		leadToKey(&f, recent.Occurrence{From: f.From, To: f.To}, f.Where)
	}
	v.addCause(&f, group)
	return f
}

// addCommitEffects completes the fact about slow commits. They are a problem if they are the recorded cause of a timeout.
func (v *review) addCommitEffects(f *recent.Fact) {
	f.Place, f.Where, f.Who = allKeys, allKeys, "all programs"
	f.Summary = "Ticketing itself was slow, even for free locks. " + f.Summary
	f.Links = slices.Insert(f.Links, 0, recent.Occurrence{From: f.From, To: f.To}.Evidence("Show the cluster", "cluster"))
	timeouts := filtered(v.waits, func(e *history.Event) bool {
		return e.Kind == events.Timeout && e.Cause != nil && e.Cause.Kind == events.CauseCommit && timeOf(e).Overlaps(f.From, f.To)
	})
	if len(timeouts) > 0 {
		f.Title, f.Neutral = recent.SlowCommits, false
		f.Headline = f.Title + ": " + allKeys
		f.Summary += " " + timeoutsStory(timeouts) + " as a result."
	}
}

// countedStep identifies a step of a program in a row. A change within a longer one repeats its steps.
type countedStep struct {
	row, program string
	from         int64
}

func (v *review) addSteps(f *recent.Fact, c requests.Change) {
	f.Cover(c.From, c.To)
	if f.Unit == "" {
		f.Add(recent.Occurrence{From: c.From, To: c.To})
		return
	}
	for i, count := range c.Steps {
		from := c.From + int64(i)*c.Step
		step := countedStep{f.ID(), c.Program, from}
		if count > 0 && !v.counted[step] {
			v.counted[step] = true
			f.Add(recent.Occurrence{From: from, To: min(from+c.Step-1, c.To), Count: count})
		}
	}
}

// addCause adds to the fact about an incident what is known about its cause.
func (v *review) addCause(f *recent.Fact, group []requests.Change) {
	main := group[0]
	waits := v.waitsOf(main)
	var example *history.Event
	var holders string
	switch {
	case len(waits) > 0:
		example = waits[len(waits)/2]
		holders = v.holdersStory(example, waits)
		if holders == "" && main.Kind == "failed" {
			holders = v.oneHoldStory(waits, main.Count)
		}
		addExample(f, example, waits, holders)
		if main.Kind == "failed" && int64(len(waits)) < main.Count {
			f.Detail += "\nHistory lists fewer timeouts, because it joins retries into one wait and keeps only some events of a busy minute."
		}
	case main.Key != "":
		span := recent.Occurrence{From: main.From, To: main.To}
		leadToKey(f, span, main.Key)
		if main.OnlyTries {
			holders = v.turnsOn(main.Key, span)
			f.Summary = strings.TrimSpace(f.Summary + " They didn't wait. " + holders)
		}
	}
	if main.Holder != "" {
		if !strings.Contains(holders, main.Holder) {
			f.Summary += " The holder was mostly " + main.Holder + "."
		}
		f.Programs = union(f.Programs, []string{grouping.Program(main.Holder)})
	}
	isOfHolder := func(c requests.Change) bool {
		isTold := c.Single && holders != ""
		return isLongerHold(c) && isHolder(c.Program, group[:1]) && !isTold
	}
	if at := slices.IndexFunc(group, isOfHolder); at > 0 {
		f.Summary += " " + group[at].Text
	}
	v.addHoldEvidence(f, main)
	f.Detail += v.earlierWaitStory(main, example)
	if main.Fell && main.Harmful {
		f.Detail += "\nEither the work ended at once, or it ran without its lock, as it does when an await is missing."
	}
	isSlowHold := isLongerHold(main) && !main.Single
	if isSlowHold {
		f.Detail += "\nA hold includes the network's round trip."
	}
	if isSlowHold && main.OthersAsUsual && main.Key == "" {
		f.Summary += " It mostly affected one client, whose work or network may have been slow."
	}
	addTraffic(f, group)
	addRollout(f, group)
}

// addTraffic says whether the affected program sent more requests than usual, unless another program did.
func addTraffic(f *recent.Fact, group []requests.Change) {
	main := group[0]
	slowdown := slices.IndexFunc(group, func(c requests.Change) bool { return isLongerHold(c) && !c.Single && c.Program == main.Program })
	flood := slices.IndexFunc(group, func(c requests.Change) bool { return c.Kind == "rate" && !c.Fell })
	switch {
	case flood > 0 && group[flood].Program == main.Program && !main.OnlyTries: // failed tries cause retries
		f.Summary += " " + strings.TrimSpace(group[flood].Text+" "+group[flood].Holds)
	case flood == 0 && main.Holds != "":
		f.Summary += " " + main.Holds
	case flood >= 0:
	case slowdown >= 0 && group[slowdown].Traffic != "":
		f.Summary += " " + group[slowdown].Traffic
	case main.Traffic != "":
		f.Detail += "\n" + main.Program + ": " + main.Traffic
	}
}

// addRollout mentions a rollout of the program that is to blame. That of a victim is more likely a coincidence.
func addRollout(f *recent.Fact, group []requests.Change) {
	culprit := group[0].Program
	if group[0].Holder != "" {
		culprit = grouping.Program(group[0].Holder)
	}
	cameFirst := func(c requests.Change) bool {
		return c.Program == culprit && c.Rollout != 0 && c.Rollout <= group[0].From+changeSlack.Milliseconds()
	}
	if slices.ContainsFunc(group, cameFirst) {
		f.Summary += " It began after a rollout."
		f.Detail += "\nNew clients of " + culprit + " appeared at about that time."
	}
}

// addExample adds what only a single wait can tell. If the fact is about one key, that key's timeline is its best evidence.
// holders is the incident's holdersStory.
func addExample(f *recent.Fact, wait *history.Event, incident []*history.Event, holders string) {
	f.Detail += "\nFor example, " + waitStory(wait)
	if f.Where == wait.Key {
		leadToKey(f, spanOfKey(incident, wait.Key), wait.Key)
	} else {
		f.Links = append(f.Links, waitEvidence(wait, incident))
	}

	cause := cmp.Or(wait.Cause, new(events.Cause))
	limit := wait.Details.For(wait.Kind).WaitLimit
	if holders != "" {
		f.Summary += " " + holders
	}
	switch {
	case cause.Writer != "":
		f.Summary += " Readers were queued behind a waiting writer."
	case cause.Slots > 0 && holders == "":
		f.Summary += " All slots were in use."
	case limit > 0:
		f.Summary += " The wait limit was " + spokenMillis(limit) + "."
	}
}

// waitsOf returns the timeouts or waits that the history has for a change, the shortest first.
func (v *review) waitsOf(c requests.Change) (list []*history.Event) {
	for _, e := range v.waits {
		isOfKind := c.Kind == "wait" || c.Kind == "failed" && e.Kind == events.Timeout
		isInTime := c.From <= e.At/1000 && e.At/1000 <= c.To
		if isOfKind && isInTime && grouping.Match(cmp.Or(c.Key, c.Pattern), e.Key) && programOf(e) == c.Program {
			list = append(list, e)
		}
	}
	slices.SortFunc(list, func(x, y *history.Event) int { return cmp.Compare(x.Waited, y.Waited) })
	return list
}

// changeDetail has a line for each program, and ends with those that held the locks.
func changeDetail(group []requests.Change) string {
	if group[0].Kind == "commit" {
		return group[0].Text + "\nEvery acquire and release waits until a majority of the nodes has stored it. " +
			"Check the nodes' disks, CPU load and network."
	}
	var victims, others []string
	for _, changes := range byProgram(group) {
		first := changes[0]
		isVictim := first.Kind != "rate" && !isHolder(first.Program, group)
		if isVictim {
			victims = append(victims, programLine(changes))
		} else {
			others = append(others, programLine(changes))
		}
	}
	return strings.Join(slices.Concat(victims, others), "\n")
}

// byProgram returns the changes of each of a group's first programs.
func byProgram(group []requests.Change) (programs [][]requests.Change) {
	for _, c := range group {
		at := slices.IndexFunc(programs, func(changes []requests.Change) bool { return changes[0].Program == c.Program })
		if at < 0 {
			at, programs = len(programs), append(programs, nil)
		}
		programs[at] = append(programs[at], c)
	}
	return programs[:min(len(programs), maxChangeLines)]
}

// isHolder reports whether a program's locks made any of a group's requests fail.
func isHolder(program string, group []requests.Change) bool {
	return slices.ContainsFunc(group, func(c requests.Change) bool {
		return c.Holder == program || grouping.Program(c.Holder) == program
	})
}

// firstOfEachKind leaves out a change within a larger one, whose figures would seem to contradict it.
func firstOfEachKind(changes []requests.Change) (first []requests.Change) {
	for _, c := range changes {
		if !slices.ContainsFunc(first, func(other requests.Change) bool { return indexOfKind(other) == indexOfKind(c) }) {
			first = append(first, c)
		}
	}
	return first
}

// programLine describes the changes of one program. Their figures cover all its clients, so a client is never the subject.
func programLine(changes []requests.Change) string {
	named := changes[0].Program
	line := named + ":"
	changes = firstOfEachKind(changes)
	for _, c := range changes[:min(len(changes), maxLineChanges)] {
		line += " " + c.Text
		if c.Client != "" && c.Client != named {
			line += " This mostly affected " + c.Client + "."
			named = c.Client
		}
		switch c.Holder {
		case "":
		case c.Client:
			line += " The holder was mostly the same client."
		default:
			line += " The holder was mostly " + c.Holder + "."
		}
	}
	return line
}
