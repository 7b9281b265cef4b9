package safedecode

import "fmt"

// place describes the way from the top of a document to a value.
type place struct{ depth, keyBytes int }

// container is a table or list that is not closed yet.
type container struct {
	place
	list bool
}

// meter measures a document from its tokens, in either syntax.
//
// It doesn't validate. It is exact up to the first syntax error, and a decoder stops there.
type meter struct {
	Limits
	open    []container // the first is the document, or the current section of TOML
	at      place       // of the current key or value
	between bool        // the next token starts an element of the innermost container
	keys    int
	entries int
}

func newMeter(l Limits) *meter { return &meter{Limits: l, open: make([]container, 1, 8)} }

func (m *meter) innermost() container { return m.open[len(m.open)-1] }

// wantsKey reports whether the next word or string is a key.
func (m *meter) wantsKey() bool { return m.between && !m.innermost().list }

// next ends an element of the innermost container.
func (m *meter) next() {
	m.at = m.innermost().place
	m.between = true
}

// key counts a key, or a part of a dotted key.
func (m *meter) key(length int) {
	m.keys++
	m.at.depth++
	m.at.keyBytes += length
	m.between = false
}

// value counts the start of a value, and reports whether it is an entry of a list.
func (m *meter) value() (entry bool) {
	entry = m.between && m.innermost().list
	if entry {
		m.entries++
		m.at.depth++
	}
	m.between = false
	return entry
}

// enter counts the start of a table or list.
func (m *meter) enter(list bool) {
	entry := m.value()
	if entry {
		m.keys++
	}
	m.open = append(m.open, container{m.at, list})
	m.next()
}

// leave ends a table or list.
func (m *meter) leave() {
	if len(m.open) > 1 {
		m.open = m.open[:len(m.open)-1]
	}
	m.between = false
}

// exceeded names the limit that the tokens so far exceed, or returns "".
func (m *meter) exceeded() string {
	// Invalid text such as {{{ opens containers without keys. Valid text has at most the document, one
	// container for each level, and an empty one.
	tooManyOpen := len(m.open) > m.Depth+2
	switch {
	case m.at.depth > m.Depth || tooManyOpen:
		return fmt.Sprintf("nested too deeply: the limit is %d levels", m.Depth)
	case m.at.keyBytes > m.KeyBytes:
		return fmt.Sprintf("key is too long: the limit is %d bytes, including the keys that contain it", m.KeyBytes)
	case m.keys > m.Keys:
		return fmt.Sprintf("too many keys and tables: the limit is %d", m.Keys)
	case m.entries > m.Entries:
		return fmt.Sprintf("too many list entries: the limit is %d in all lists together", m.Entries)
	}
	return ""
}
