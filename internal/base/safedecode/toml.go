package safedecode

import "github.com/pelletier/go-toml/v2"

// TOML is toml.Unmarshal for a document within the limits. For any other, it returns an *Error and
// leaves v alone.
func (l Limits) TOML(data []byte, v any) error {
	if err := l.CheckTOML(data); err != nil {
		return err
	}
	return toml.Unmarshal(data, v)
}

// CheckTOML returns an *Error if a document exceeds the limits. It doesn't check the syntax.
func (l Limits) CheckTOML(data []byte) error {
	m := tomlMeter{meter: newMeter(l)}
	m.next()
	for i := 0; i < len(data); {
		end := m.token(data, i)
		if text := m.exceeded(); text != "" {
			return &Error{lineAt(data, i), text}
		}
		i = end
	}
	return nil
}

// tomlMeter adds what JSON lacks: section headers and dotted keys.
type tomlMeter struct {
	*meter
	inHeader bool
	afterKey bool // the last token was a key
	afterDot bool // the last token was the dot after a key
}

// token counts the token at start, and returns the offset after it.
func (m *tomlMeter) token(data []byte, start int) (end int) {
	c := data[start]
	if c == ' ' || c == '\t' || c == '\r' {
		return start + 1
	}
	afterKey, isKey := m.afterKey, m.afterDot || m.wantsKey()
	m.afterKey, m.afterDot = false, false

	switch c {
	case '#':
		return lineEnd(data, start)
	case '.':
		m.afterDot = afterKey
		return start + 1
	case '\n', '=', ',', '[', ']', '{', '}':
		m.punctuation(c)
		return start + 1
	case '"', '\'':
		end = tomlStringEnd(data, start)
	default:
		end = wordEnd(data, start)
	}
	if isKey {
		m.key(end - start)
		m.afterKey = true
	} else {
		m.value()
	}
	return end
}

func (m *tomlMeter) punctuation(c byte) {
	outsideValues := len(m.open) == 1
	startsLine := outsideValues && m.between
	switch {
	case c == '\n' && outsideValues:
		m.inHeader = false
		m.next()
	case c == '[' && m.inHeader: // [[name]] is an entry of a list
		m.at.depth++
		m.entries++
	case c == '[' && startsLine:
		m.inHeader = true
		m.at = place{}
	case c == ']' && m.inHeader:
		m.open[0].place = m.at
	case c == '[' || c == '{':
		m.enter(c == '[')
	case c == ']' || c == '}':
		m.leave()
	case c == ',' && !outsideValues:
		m.next()
	}
}
