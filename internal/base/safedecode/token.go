package safedecode

import "bytes"

// wordEnd returns the offset after the number, constant or bare key at start. A dot ends it too.
func wordEnd(data []byte, start int) int {
	for i := start + 1; i < len(data); i++ {
		switch data[i] {
		case ' ', '\t', '\r', '\n', '.', ',', '=', '#', '"', '\'', '[', ']', '{', '}':
			return i
		}
	}
	return len(data)
}

// stringEnd returns the offset after the string whose opening quote is at start. A string without a
// closing quote ends with its line.
func stringEnd(data []byte, start int) int {
	quote := data[start]
	for i := start + 1; i < len(data); i++ {
		switch c := data[i]; {
		case c == quote:
			return i + 1
		case c == '\n':
			return i
		case c == '\\' && quote == '"':
			i++
		}
	}
	return len(data)
}

// tomlStringEnd is like stringEnd, but also knows TOML's strings of several lines.
func tomlStringEnd(data []byte, start int) int {
	quote := data[start]
	triple := []byte{quote, quote, quote}
	if !bytes.HasPrefix(data[start:], triple) {
		return stringEnd(data, start)
	}
	for i := start + len(triple); i < len(data); i++ {
		switch {
		case data[i] == '\\' && quote == '"':
			i++
		case bytes.HasPrefix(data[i:], triple):
			// The text can end in quotes, so the closing ones are the last of the run.
			rest := bytes.TrimLeft(data[i:], string(quote))
			return len(data) - len(rest)
		}
	}
	return len(data)
}

// lineEnd returns the offset of the first line break from start.
func lineEnd(data []byte, start int) int {
	line, _, _ := bytes.Cut(data[start:], []byte("\n"))
	return start + len(line)
}
