package service

// probe is a release of token 0 that waits for the proposed grants of its session.
type probe struct {
	session *Session
	key     string
}

// answerProbe answers a release of token 0. The answer follows all grants of the session that are
// proposed now, and precedes all later ones. The connection bounds the held probes (see HeldProbes).
func (f *flight) answerProbe(p probe, out *outbox) {
	if p.session.pending == 0 {
		p.answer(out)
		return
	}
	p.session.probes.Add(1)
	f.probes = append(f.probes, p)
}

func (p probe) answer(out *outbox) { out.deliver(p.session, &Answer{Outcome: NotCurrent, Key: p.key}) }

// answerProbes answers the probes that waited for the entry.
func (f *flight) answerProbes(out *outbox) {
	for _, p := range f.probes {
		p.answer(out)
	}
	f.dropProbes()
}

func (f *flight) dropProbes() {
	for _, p := range f.probes {
		p.session.probes.Add(-1)
	}
	clear(f.probes)
	f.probes = f.probes[:0]
}
