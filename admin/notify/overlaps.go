package notify

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// overlapPause is the shortest time between two notes about the overlaps of one program.
	overlapPause = time.Hour
	// overlapHints is the room that these notes have in ledger.Hints beyond maxHints.
	overlapHints = 2000
	// overlapMargin is how much time a note's link shows around its overlap.
	overlapMargin = 30 * time.Second
)

// A program's entries in ledger.Hints begin with these texts. They are part of the stored format.
const (
	lastOverlapNote    = "overlap note "
	lastOverlapCounted = "overlap counted "
)

// ofOverlaps sends a chat one note for each program that has new overlaps in the namespaces, and has had no note for overlapPause.
func (f *finder) ofOverlaps(namespaces []string) {
	if len(f.view.overlaps) == 0 {
		return
	}
	byProgram := map[string][]overlap{}
	for _, o := range f.view.overlaps {
		isNew := o.revealed() > max(f.Since, f.Hints[lastOverlapCounted+o.program])
		if isNew && f.view.routesKey(o.Key, namespaces) {
			byProgram[o.program] = append(byProgram[o.program], o)
		}
	}
	for _, program := range slices.Sorted(maps.Keys(byProgram)) {
		f.noteOverlaps(program, byProgram[program])
	}
}

// noteOverlaps adds a program's note if it is due and has room, and the previous one has arrived. Otherwise, a later view has the
// overlaps again.
func (f *finder) noteOverlaps(program string, list []overlap) {
	now, s := unix(f.view.now), subject{topicOverlap, program}
	noted, hadNote := f.Hints[lastOverlapNote+program]
	canRemember := hadNote || len(f.Hints) < maxHints+overlapHints
	isWaiting := slices.ContainsFunc(f.notes, func(e event) bool { return e.Subject == s })
	if now < noted+overlapPause || !canRemember || isWaiting || len(f.notes) >= maxNotes {
		return
	}
	last := list[len(list)-1]
	note := event{Kind: kindOverlap, State: "possible", Text: overlapText(list, hadNote), Page: last.page()}
	f.notes, f.changed = append(f.notes, f.complete(note, s, passed, maxJobText)), true
	f.Hints[lastOverlapNote+program], f.Hints[lastOverlapCounted+program] = now, last.revealed()
}

// overlapText counts the overlaps of one program, and tells the story of the last.
func overlapText(list []overlap, hadNote bool) string {
	last := list[len(list)-1]
	locks, lead := "a lock", "At"
	if len(list) > 1 {
		locks, lead = fmt.Sprintf("%d locks", len(list)), "Most recently, at"
	}
	if hadNote {
		locks += " since the last note"
	}
	text := fmt.Sprintf("possible overlap: %s lost %s, and may have worked at the same time as another holder\n", last.program, locks)
	text += fmt.Sprintf("%s %s, %s lost %s. %s\n", lead, timeText(last.lostAt()), cmp.Or(last.Client, last.Address), last.Key, last.Late.Text)
	return text + "Check the data that both wrote, unless fencing protects it."
}

func (o overlap) lostAt() time.Time { return (o.Late.At - o.Late.By).Time() }

// page returns the key's page in the console, at the time of the overlap.
func (o overlap) page() string {
	from, to, margin := units.UnixMillis(o.lostAt()), o.Late.At, units.MillisOf(overlapMargin)
	return fmt.Sprintf("key?key=%s&from=%d&to=%d&incident=%d-%d", url.QueryEscape(o.Key), from-margin, to+margin, from, to)
}
