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
	open := strings.LastIndexByte(rest, '[')
	hasID := closed && open > 0 && open < len(rest)-1 && strings.Trim(rest[open+1:], "0123456789") == ""
	if !hasID {
		return h.Name
	}
	return h.Name[:open]
}
