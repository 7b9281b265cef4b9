package board

import (
	"time"

	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// Past returns the incidents of a key.
func (b *Board) Past(key string) jobs.Past {
	return b.source.Incidents.Past(jobs.Label(key), time.Duration(b.now().UnixNano()))
}

// followStore has the jobs evaluated whose memory has arrived from a file or from another node.
func (c *cache) followStore() {
	for _, label := range c.store.Merged() {
		i, known := c.index[label]
		if known {
			c.expire(i)
		} else {
			c.mayHaveOrphans = true
		}
	}
}

// remember stores what an evaluation has changed. A new incident waits for its group, so that no other node copies it without one.
func (c *cache) remember(label string, old, next jobs.Memory) {
	if next.Note != old.Note {
		c.store.PutNote(label, next.Note, c.looked)
	}
	if next.Last != old.Last && next.Last.Group.ID != "" {
		c.store.Put(next.Last, c.looked)
	}
}

// tidy closes the incidents of the jobs that have no record any more, and lets the store remove what is too old.
func (c *cache) tidy() {
	if c.needsTidy {
		c.store.Tidy(c.looked)
		c.needsTidy = false
	}
	if !c.mayHaveOrphans {
		return
	}
	for _, open := range c.store.Open() {
		_, hasRecord := c.index[open.Key]
		if !hasRecord {
			c.store.Put(open.Closed(jobs.ByRemoval, c.looked), c.looked)
			c.groupAt = 0
		}
	}
	c.mayHaveOrphans = false
}

func hasIncident(s *jobs.Status) bool { return s != nil && s.Incident != nil }

func (c *cache) group(now time.Time) {
	if c.looked < c.groupAt {
		return
	}
	clock := jobs.At(now)
	for old, incident := range c.grouper.Update(c.statuses(), clock) {
		status := *old
		status.Incident = incident
		c.rows[c.index[incident.Key]].status, c.list = &status, nil
		c.store.Put(incident, c.looked)
	}
	c.groupAt = clock.Until()
}
