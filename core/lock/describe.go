package lock

const (
	// MaxLabel is the longest Description.Label in bytes.
	MaxLabel = 96
	// MaxCaveat is the longest Description.Caveat in bytes.
	MaxCaveat = 16

	maxDescriptionRecord = 2 + MaxLabel + 2 + MaxCaveat
)

// Description is what clients say about a job for people. The table only stores it, once for each record.
type Description struct {
	Label  string // such as "artisan schedule:run"
	Caveat string // a code for why its exit code isn't that of its work
}

// describe applies KindDescribe. It creates no record, and doesn't count as a use of the job.
func (m *Machine) describe(c *Command) Status {
	old := m.Job(c.Key)
	if old == nil {
		return NoRecord
	}
	j := new(*old)
	j.Description = *c.Description
	m.putJob(j)
	return Done
}

func appendDescription(b []byte, d *Description) []byte {
	return appendBounded(appendBounded(b, d.Label, MaxLabel), d.Caveat, MaxCaveat)
}

func (d *decoder) description() Description {
	return Description{Label: d.bounded(MaxLabel), Caveat: d.bounded(MaxCaveat)}
}
