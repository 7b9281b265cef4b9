package requests

import (
	"net/netip"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/lazy"
	"github.com/ticketing-io/ticketing/internal/contention"
)

// unnamed is the program of the clients that have only an address.
const unnamed = "unnamed"

var (
	// podSuffix matches what Kubernetes appends to a workload's name: the hash of a ReplicaSet or the number of a Job, and five
	// random characters. Its alphabet has no vowels, so that it never forms words.
	podSuffix = lazy.MustCompile(`-(?:[0-9a-f]{8,10}-[0-9a-z]{5}|(?:[` + podAlphabet + `]{6,10}-)?[` + podAlphabet + `]{5})$`)
	// ownNumber matches a number that isn't a part of a word such as "python3".
	ownNumber = lazy.MustCompile(`\b[0-9]+\b`)
)

const podAlphabet = "bcdfghjklmnpqrstvwxz2456789"

// Program returns the name that all copies of a client share, such as "checkout-* worker.py" for
// "checkout-7d9f8b6c5d-x2k9p worker.py". The host remains a part of it, because many services run a "main.py".
func Program(client string) string {
	if _, err := netip.ParseAddr(client); err == nil {
		return unnamed
	}
	host, command, hasCommand := strings.Cut(client, " ")
	host = contention.Pattern(string(podSuffix.ReplaceAll([]byte(host), []byte("-*"))), "")
	if !hasCommand {
		return host
	}
	return host + " " + string(ownNumber.ReplaceAll([]byte(command), []byte("*")))
}

// maxPrograms limits the clients that programs remembers.
const maxPrograms = 4096

// programs remembers the results of Program.
type programs map[string]string

func (p programs) of(client string) string {
	name, known := p[client]
	if known {
		return name
	}
	if len(p) >= maxPrograms {
		clear(p)
	}
	p[client] = Program(client)
	return p[client]
}
