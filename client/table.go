package client

// table maps owners or tokens to the calls that were sent on a session. It uses open addressing
// with linear probing, and is at most half full. A map is slower, as this shows:
//
//	ticketing bench --connections 1 --workers 64 --keys 32
type table struct {
	slots []entry // the length is 0 or a power of two
	n     int
}

type entry struct {
	number uint64
	call   *call // nil if the slot is free
}

// tableSize is the initial number of slots.
const tableSize = 64

func (t *table) get(number uint64) *call {
	if t.n == 0 {
		return nil
	}
	for i := t.home(number); t.slots[i].call != nil; i = t.after(i) {
		if t.slots[i].number == number {
			return t.slots[i].call
		}
	}
	return nil
}

// set maps number to c.
func (t *table) set(number uint64, c *call) {
	if 2*t.n >= len(t.slots) {
		t.grow()
	}
	i := t.home(number)
	for ; t.slots[i].call != nil; i = t.after(i) {
		if t.slots[i].number == number {
			t.slots[i].call = c
			return
		}
	}
	t.slots[i] = entry{number, c}
	t.n++
}

// remove removes number, if it exists. It moves later entries up, so that a search doesn't end
// at the gap.
func (t *table) remove(number uint64) {
	if t.n == 0 {
		return
	}
	i := t.home(number)
	for ; t.slots[i].number != number || t.slots[i].call == nil; i = t.after(i) {
		if t.slots[i].call == nil {
			return
		}
	}
	t.n--
	for hole := i; ; {
		t.slots[hole] = entry{}
		for i = t.after(i); ; i = t.after(i) {
			if t.slots[i].call == nil {
				return
			}
			// Move the entry into the hole, unless its home is after the hole.
			if home := t.home(t.slots[i].number); t.distance(home, i) >= t.distance(hole, i) {
				break
			}
		}
		t.slots[hole] = t.slots[i]
		hole = i
	}
}

func (t *table) grow() {
	old := t.slots
	t.slots = make([]entry, max(tableSize, 2*len(old)))
	t.n = 0
	for _, e := range old {
		if e.call != nil {
			t.set(e.number, e.call)
		}
	}
}

// spread is 2^64 divided by the golden ratio. Multiplying by it scatters numbers that follow each
// other. Otherwise, all calls in flight would be in adjacent slots, and remove would visit each.
const spread = 0x9e3779b97f4a7c15

func (t *table) home(number uint64) int    { return int(number*spread>>32) & (len(t.slots) - 1) }
func (t *table) after(i int) int           { return (i + 1) & (len(t.slots) - 1) }
func (t *table) distance(from, to int) int { return (to - from) & (len(t.slots) - 1) }
