package lock

import "strings"

// Program returns the holder's name without its process ID: "web-3 report" for "web-3 report[4121]". Without a
// name, it returns the address without the port.
func (h Holder) Program() string {
	if h.Name == "" {
		port := strings.LastIndexByte(h.Addr, ':')
		if port <= 0 {
			return h.Addr
		}
		return strings.Trim(h.Addr[:port], "[]")
	}
	rest, closed := strings.CutSuffix(h.Name, "]")
	open := len(rest) - 1
	for open > 0 && '0' <= rest[open] && rest[open] <= '9' {
		open--
	}
	hasID := closed && open > 0 && open < len(rest)-1 && rest[open] == '['
	if !hasID {
		return h.Name
	}
	return h.Name[:open]
}
