package journal

// Hold is a copy of a hold's record. Its times and durations are in ms.
type Hold struct {
	Key             string
	Token           uint64
	Client          string // the name with its process ID, or else the IP address
	From, To        int64
	Lease, Cooldown int64 // Lease is 0 if it wasn't recorded
	Waited          int64 // 0 for a short wait
	Renewals        uint64
	Slots, ExitCode uint32
	Errored         bool

	Source, Outcome, Note, ReleasedBy string
}

// Length returns how long the hold lasted.
func (h *Hold) Length() int64 { return h.To - h.From }

// Hold returns the hold that the record describes.
func (r *Record) Hold() *Hold {
	h := &Hold{
		Key: r.Key, Token: r.Token, Client: r.Name, From: r.From / 1000, To: r.To / 1000, Waited: int64(r.Waited),
		Lease: int64(r.Lease), Cooldown: int64(r.Cooldown), Renewals: r.Renewals, Slots: uint32(r.Slots), ExitCode: uint32(r.ExitCode),
		Errored: r.Errored, Source: r.Source, Outcome: r.Outcome, Note: r.Note, ReleasedBy: r.ReleaserName,
	}
	if h.Client == "" {
		h.Client = r.Host
	}
	return h
}
