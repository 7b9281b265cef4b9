package job

// tail keeps the last bytes of a stream.
type tail struct {
	limit int
	data  []byte
}

func (t *tail) add(p []byte) {
	p = p[max(len(p)-t.limit, 0):]
	kept := min(len(t.data), t.limit-len(p))
	copy(t.data, t.data[len(t.data)-kept:])
	t.data = append(t.data[:kept], p...)
}
