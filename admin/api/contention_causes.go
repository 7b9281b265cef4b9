package api

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/grouping"
)

// standOutFactor is how many times as much waiting as any other copy of its program a client must cause to be named.
const standOutFactor = 2

// causeSum is the sum of some rows of the profile.
type causeSum struct {
	contention.Counts
	rows             []contention.Row
	holders, waiters map[string]int64
}

func sumCauses(rows []contention.Row) *causeSum {
	s := &causeSum{rows: rows, holders: map[string]int64{}, waiters: map[string]int64{}}
	for _, row := range rows {
		s.Add(row.Counts)
		s.holders[row.Holder] += row.Wait
		if row.Waiter != "" {
			s.waiters[grouping.Program(row.Waiter)] += row.Wait
		}
	}
	return s
}

// split separates the holder that stands out, if one does and has caused at least some waiting, in µs.
func (s *causeSum) split(least int64) []*causeSum {
	names := longestFirst(s.holders)
	isMerged := names[0] == grouping.Program(names[0]) // the copies that a full table has no rows for
	if len(names) < 2 || isMerged || s.holders[names[0]] < max(least, standOutFactor*s.holders[names[1]]) {
		return []*causeSum{s}
	}
	own := slices.DeleteFunc(slices.Clone(s.rows), func(r contention.Row) bool { return r.Holder != names[0] })
	others := slices.DeleteFunc(slices.Clone(s.rows), func(r contention.Row) bool { return r.Holder == names[0] })
	return []*causeSum{sumCauses(own), sumCauses(others)}
}

func (s *causeSum) waitByWaiter() map[string]float64 {
	waits := map[string]float64{}
	for program, wait := range s.waiters {
		waits[program] = fromMicroseconds(wait)
	}
	return waits
}

func longestFirst(waits map[string]int64) []string {
	names := slices.AppendSeq([]string{}, maps.Keys(waits))
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(waits[b], waits[a]), strings.Compare(a, b)) })
	return names
}

// withCommonPatterns returns the rows without standbys, with one pattern for all those of a holding program or another cause.
func withCommonPatterns(all []contention.Row) (rows []contention.Row) {
	groups := map[apitypes.Blame][]contention.Row{}
	for _, row := range all {
		if !row.Standby {
			program := apitypes.Blame{Cause: row.Cause.String(), Holder: grouping.Program(row.Holder)}
			groups[program] = append(groups[program], row)
		}
	}
	for _, group := range groups {
		namespace, patterns := group[0].Namespace, map[string]int64{}
		for _, row := range group {
			patterns[row.Pattern] += row.Wait
			if row.Namespace != namespace {
				namespace = ""
			}
		}
		common := grouping.Common(longestFirst(patterns))
		for _, row := range group {
			row.Namespace, row.Pattern = namespace, common
			rows = append(rows, row)
		}
	}
	return rows
}

// programCauses groups the rows without standbys by program, the largest first. all is their sum.
func programCauses(rows []contention.Row, all contention.Counts, leastOfClient int64) []apitypes.ProgramCause {
	groups := map[apitypes.Blame][]contention.Row{}
	for _, row := range rows {
		if !row.Standby {
			program := blameOf(row.Labels)
			program.Holder = grouping.Program(row.Holder)
			groups[program] = append(groups[program], row)
		}
	}
	causes := []apitypes.ProgramCause{}
	for program, group := range groups {
		for _, s := range sumCauses(group).split(leastOfClient) {
			top := apitypes.TopCause{Blame: program, Share: ratio(s.Wait, all.Wait), MeanHold: meanHold(s.Counts, all.Waits)}
			if len(s.holders) == 1 {
				top.Holder = s.rows[0].Holder
			}
			if s.Wait > 0 {
				causes = append(causes, apitypes.ProgramCause{TopCause: top, Clients: len(s.holders), Wait: fromMicroseconds(s.Wait), Waiters: longestFirst(s.waiters), WaitByWaiter: s.waitByWaiter()})
			}
		}
	}
	slices.SortFunc(causes, func(a, b apitypes.ProgramCause) int {
		return cmp.Or(cmp.Compare(b.Wait, a.Wait), strings.Compare(a.Pattern, b.Pattern), strings.Compare(a.Holder, b.Holder))
	})
	return causes
}
