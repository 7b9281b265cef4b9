package lock

import (
	"testing"
)

func TestAProgramKeepsItsNameAcrossProcessesAndConnections(t *testing.T) {
	for _, c := range []struct{ name, addr, want string }{
		{"web-3 report[4121]", "10.0.0.7:4711", "web-3 report"},
		{"web-3 report", "", "web-3 report"},
		{"web-3 report[eu]", "", "web-3 report[eu]"},
		{"web-3 report[]", "", "web-3 report[]"},
		{"[4121]", "", "[4121]"},
		{"", "10.0.0.7:4711", "10.0.0.7"},
		{"", "[::1]:4711", "::1"},
		{"", "pipe", "pipe"},
	} {
		if got := (Holder{Name: c.name, Addr: c.addr}).Program(); got != c.want {
			t.Errorf("%q at %q: got %q, want %q", c.name, c.addr, got, c.want)
		}
	}
}
