package problems

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// Kept is how long a Store keeps an episode.
	Kept = 30 * 24 * hour
	// MaxEpisodes is the usual limit of a Store.
	MaxEpisodes = 2000
	// A full store still shows the present, because the episodes that ended less than protected ago have a claim to
	// one in protectedShare of its places, however grave the older ones are.
	protected      = hour
	protectedShare = 4
	// safeRepeats is how many episodes of one symptom and pattern count by their gravity, so that one job can't fill
	// a store.
	safeRepeats = 50
	// maxCounts limits an episode's counts. Beyond it, the oldest ones are joined.
	maxCounts = 120
	// maxSpans limits each list of a Coverage.
	maxSpans = 200
)

// Store has the episodes of the last 30 days. It is a statefile.Table, and safe for concurrent use.
type Store struct {
	limit int

	mu       sync.Mutex
	episodes map[string]storedEpisode
	coverage Coverage
	stamp    int64
	covered  int64 // the stamp of coverage

	grouping  sync.Mutex
	grouped   []*Problem
	groupedAt int64 // the stamp
}

type storedEpisode struct {
	*Episode
	stamp int64
	isOwn bool // this process has found it, so it has seen all its evidence
}

// Coverage says for which times the episodes are known. Its lists never change.
type Coverage struct {
	Judged  []units.Span `json:"judged,omitempty"`
	Partial []units.Span `json:"partial,omitempty"` // in which records or episodes were dropped
}

// NewStore returns an empty Store for some number of episodes.
func NewStore(limit int) *Store { return &Store{limit: limit, episodes: map[string]storedEpisode{}} }

// Verdict is the result of one judgment.
type Verdict struct {
	Episodes []*Episode
	Coverage
	// Final is the time whose episodes the judgment knows better than any earlier one did.
	Final      units.Span
	Incomplete []units.Span // as in the Input
}

// Record stores a judgment. One of this process's episodes that lies in its final time is replaced, or withdrawn if
// it wasn't found again. Any other one is only extended, because its evidence may be gone. So is a safety finding,
// until a judgment refutes it by returning it as withdrawn, or counts the same harm under another pattern.
func (s *Store) Record(v *Verdict) {
	s.mu.Lock()
	defer s.mu.Unlock()
	earlier := map[topic][]*Episode{}
	for _, e := range s.episodes {
		if !e.Withdrawn && e.To >= v.Final.To-Lookback {
			earlier[e.topic()] = append(earlier[e.topic()], e.Episode)
		}
	}

	next := map[string]*Episode{}
	isMatched := map[string]bool{}
	for _, found := range v.Episodes {
		same := where(earlier[found.topic()], func(e *Episode) bool { return e.Overlaps(found.Span) })
		if found.Withdrawn {
			for _, old := range same {
				isMatched[old.ID] = true
			}
			continue
		}
		slices.SortFunc(same, func(a, b *Episode) int { return cmp.Or(cmp.Compare(a.From, b.From), byGravity(a, b)) })
		e := new(*found)
		e.ID = found.firstID()
		for _, old := range slices.Backward(same) {
			isMatched[old.ID], e.ID = true, old.ID
			if old.Symptom.isSafety() || !s.isReplaced(old, v) {
				// A new leader can compare too, once it has the records.
				hasCompared := v.Final.Has(old.Noticed) && e.Cause.Kind != "" && e.Cause.Was > 0
				e = continued(old, e, s.isRevisable(old, v) || e.From < old.From || hasCompared)
			}
		}
		if other := next[e.ID]; other != nil {
			e = continued(other, e, false)
		}
		next[e.ID] = e
	}

	for _, list := range earlier {
		for _, old := range list {
			if next[old.ID] == nil && (isMatched[old.ID] || s.isDropped(old, v)) {
				next[old.ID] = old.withdrawn()
			}
		}
	}
	for _, e := range next {
		s.putIfChanged(e)
	}
	s.cover(v.Coverage)
	s.trim()
}

// withdrawn returns what remains of an episode that no longer counts. Find needs it to follow an older link.
func (e *Episode) withdrawn() *Episode {
	return &Episode{
		ID: e.ID, Withdrawn: true, Symptom: e.Symptom, Span: e.Span,
		Namespace: e.Namespace, Pattern: e.Pattern, Keys: e.Keys, Cause: e.Cause,
	}
}

func (s *Store) isRevisable(old *Episode, v *Verdict) bool {
	return s.episodes[old.ID].isOwn && v.Final.Has(old.Noticed)
}

func (s *Store) isReplaced(old *Episode, v *Verdict) bool {
	return s.isRevisable(old, v) && v.Final.Has(old.To) && !old.OverlapsAny(v.Incomplete)
}

// isDropped reports whether an episode that a judgment hasn't found again no longer counts.
func (s *Store) isDropped(old *Episode, v *Verdict) bool {
	isCountedElsewhere := func(e *Episode) bool { return !e.Withdrawn && old.isRevisedAs(e) }
	return s.isReplaced(old, v) && (!old.Symptom.isSafety() || slices.ContainsFunc(v.Episodes, isCountedElsewhere))
}

// continued returns an old episode together with what a later judgment has found of it. If that judgment lacks the
// baseline, its cause counts only if it adds something.
func continued(old, found *Episode, hasBaseline bool) *Episode {
	e := *found
	e.ID, e.Span, e.Noticed = old.ID, old.Covering(found.Span), min(old.Noticed, found.Noticed)
	e.Longest = max(old.Longest, found.Longest)
	if found.To < old.To {
		e.CurrentUntil = old.CurrentUntil
	}
	e.Keys, e.Clients = union(old.Keys, found.Keys...), union(old.Clients, found.Clients...)
	e.Programs, e.IsTotalRough = union(old.Programs, found.Programs...), old.IsTotalRough || found.IsTotalRough
	hasGrown := func(c Count) bool { // a state, such as that a node is down, counts once however long it lasts
		isState := found.Fact != nil || c.N == 0 && c.Of == 0 || found.Symptom == RateChanged
		isLonger := func(later Count) bool { return later.From == c.From && later.To > c.To }
		return isState && slices.ContainsFunc(found.Counts, isLonger)
	}
	e.Counts, e.AtLeast = mergedCounts(slices.DeleteFunc(slices.Clone(old.Counts), hasGrown), found.Counts), old.AtLeast
	if found.To > old.To {
		e.AtLeast = old.AtLeast || found.AtLeast
	}

	was, is := &old.Cause, &found.Cause
	hasNewCulprit := is.Program != "" && is.Program != was.Program
	neededBaseline := was.Kind == Shift || was.Kind == ShortLimit || was.Rollout != 0
	switch {
	case hasBaseline:
	case found.To <= old.To:
		e.Cause, e.Fact = old.Cause, old.Fact
	case is.Kind == "", neededBaseline && !hasNewCulprit:
		e.Cause = old.Cause
	}
	return &e
}

// mergedCounts returns the higher count for each minute, because a judgment can lack harms but never invents one.
func mergedCounts(a, b []Count) (merged []Count) {
	all := slices.Concat(a, b)
	slices.SortStableFunc(all, func(x, y Count) int { return cmp.Compare(x.To, y.To) })
	for _, c := range all {
		last := len(merged) - 1
		isSameMinute := last >= 0 && merged[last].To/minute == c.To/minute
		if isSameMinute {
			merged[last] = Count{merged[last].Covering(c.Span), max(merged[last].N, c.N), max(merged[last].Of, c.Of)}
			continue
		}
		merged = append(merged, c)
	}
	for len(merged) > maxCounts {
		merged = withShortestPairJoined(merged)
	}
	return merged
}

// withShortestPairJoined adds up two neighbors in the older half, which no judgment will count again.
func withShortestPairJoined(counts []Count) []Count {
	length := func(i int) units.Millis { return counts[i+1].To - counts[i].From }
	at := 0
	for i := range len(counts) / 2 {
		if length(i) < length(at) {
			at = i
		}
	}
	a, b := counts[at], counts[at+1]
	return slices.Replace(counts, at, at+2, Count{a.Covering(b.Span), a.N + b.N, a.Of + b.Of})
}

func (s *Store) putIfChanged(e *Episode) {
	old := s.episodes[e.ID]
	if old.Episode != nil {
		e.Version = old.Version
	}
	if !reflect.DeepEqual(old.Episode, e) {
		e.Version = max(e.Version+1, time.Now().UnixMilli())
		s.episodes[e.ID] = storedEpisode{e, s.nextStamp(), old.Episode == nil || old.isOwn}
	}
}

func (s *Store) nextStamp() int64 {
	s.stamp = max(s.stamp+1, time.Now().UnixMicro())
	return s.stamp
}

func (s *Store) cover(more Coverage) {
	oldest := units.UnixMillis(time.Now()) - Kept
	join := func(a, b []units.Span) []units.Span {
		return where(units.United(slices.Concat(a, b), 0), func(s units.Span) bool { return s.To >= oldest })
	}
	c := Coverage{join(s.coverage.Judged, more.Judged), join(s.coverage.Partial, more.Partial)}
	c.Judged = c.Judged[max(0, len(c.Judged)-maxSpans):]
	for pause := minute; len(c.Partial) > maxSpans; pause *= 2 {
		c.Partial = units.United(c.Partial, pause)
	}
	if !slices.Equal(c.Judged, s.coverage.Judged) || !slices.Equal(c.Partial, s.coverage.Partial) {
		s.coverage, s.covered = c, s.nextStamp()
	}
}

// trim drops the episodes that are too old, and then the least grave ones. Each node does that by itself.
func (s *Store) trim() {
	now := units.UnixMillis(time.Now())
	maps.DeleteFunc(s.episodes, func(_ string, e storedEpisode) bool { return e.To < now-Kept })
	if len(s.episodes) <= s.limit {
		return
	}
	all := slices.Collect(maps.Values(s.episodes))
	slices.SortFunc(all, func(a, b storedEpisode) int { return byGravity(a.Episode, b.Episode) })
	turn, repeats := map[string]int{}, map[topic]int{} // those with the highest turn go first
	places := (s.limit + protectedShare - 1) / protectedShare
	for _, e := range all {
		isPresent := e.To >= now-protected && !e.IsHarmless()
		if e.Withdrawn {
			isPresent = units.Millis(e.Version) >= now-protected // after that, the other nodes have it
		} else {
			repeats[e.topic()]++
		}
		isSafeAnyway := e.Symptom.isSafety() && !e.Withdrawn
		switch {
		case !e.Withdrawn && repeats[e.topic()] > safeRepeats:
			turn[e.ID] = 2
		case isPresent && isSafeAnyway:
		case isPresent && places > 0:
			places--
		case e.Withdrawn:
			turn[e.ID] = 3
		default:
			turn[e.ID] = 1
		}
	}
	slices.SortStableFunc(all, func(a, b storedEpisode) int { return turn[a.ID] - turn[b.ID] })
	var dropped Coverage
	for _, e := range all[s.limit:] {
		delete(s.episodes, e.ID)
		if !e.Withdrawn && !e.IsHarmless() {
			dropped.Partial = append(dropped.Partial, e.Span)
		}
	}
	s.cover(dropped)
}

// Episodes returns all episodes, the gravest first.
func (s *Store) Episodes() (list []*Episode) {
	s.mu.Lock()
	for _, e := range s.episodes {
		if !e.Withdrawn {
			list = append(list, e.Episode)
		}
	}
	s.mu.Unlock()
	slices.SortFunc(list, byGravity)
	return list
}

// Problems returns the result of Group for all episodes without a Fact. Callers share it.
func (s *Store) Problems() []*Problem {
	s.grouping.Lock()
	defer s.grouping.Unlock()
	if stamp := s.Stamp(); stamp != s.groupedAt {
		judged := where(s.Episodes(), func(e *Episode) bool { return e.Fact == nil })
		s.grouped, s.groupedAt = Group(judged), stamp
	}
	return s.grouped
}

// Find returns the problem that a link means, or nil. That is the one that has the link's episode and harm in the
// link's time. If later evidence has changed that, it is the one that has taken over this harm.
// The link of one job leaves out the others that have the same cause.
func (s *Store) Find(id string, during units.Span) *Problem {
	id, hasAllJobs := strings.CutSuffix(id, AllJobs)
	list := s.Problems()
	s.mu.Lock()
	linked := s.episodes[id].Episode
	s.mu.Unlock()
	if linked == nil {
		return nil
	}
	isLinked := func(e *Episode) bool { return e.ID == id }
	repeats := func(e *Episode) bool { return e.Overlaps(during) && e.topic() == linked.topic() }
	remains := func(e *Episode) bool {
		isLesserChange := e.IsHarmless() && !linked.IsHarmless()
		return !isLesserChange && e.Overlaps(during) && linked.belongsWith(e)
	}
	having := func(matches func(*Episode) bool) *Problem {
		at := slices.IndexFunc(list, func(p *Problem) bool { return p.Has(matches) })
		if at < 0 {
			return nil
		}
		isOfSubject := func(e *Episode) bool {
			return hasAllJobs || !linked.Symptom.IsOfJob() || e.Pattern == linked.Pattern
		}
		return cmp.Or(list[at].Only(isOfSubject), list[at])
	}
	own := cmp.Or(having(isLinked), having(linked.isRevisedAs))
	if own != nil && own.During(during) != nil {
		return own
	}
	return cmp.Or(having(repeats), own, having(remains))
}

// isRevisedAs reports whether another episode counts the same harm, possibly under a pattern that was learned later.
func (e *Episode) isRevisedAs(other *Episode) bool {
	sharesKey := slices.ContainsFunc(e.Keys, func(key string) bool { return slices.Contains(other.Keys, key) })
	isSamePlace := e.Namespace == other.Namespace && (e.Pattern == other.Pattern || sharesKey)
	return isSamePlace && e.Symptom == other.Symptom && e.Overlaps(other.Span)
}

// Coverage returns for which times the episodes are known.
func (s *Store) Coverage() Coverage {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.coverage
}

// Unjudged returns the parts of a span that no leader has judged, the oldest first.
func (c Coverage) Unjudged(whole units.Span) (gaps []units.Span) {
	for _, s := range append(slices.Clone(c.Judged), units.Span{From: whole.To, To: whole.To}) {
		if gap := (units.Span{From: whole.From, To: min(s.From, whole.To)}); gap.Length() > 0 {
			gaps = append(gaps, gap)
		}
		whole.From = max(whole.From, s.To)
	}
	return gaps
}
