package grouping

import (
	"cmp"
	"net/netip"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/ticketing-io/ticketing/core/lock"
)

// unnamed is the program of the clients that have only an address.
const unnamed = "unnamed"

var (
	// podSuffix matches what Kubernetes appends to a workload's name: the hash of a ReplicaSet or the number of a Job, and five
	// random characters. Its alphabet has no vowels, so that it never forms words.
	podSuffix = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`-(?:[0-9a-f]{8,10}-[0-9a-z]{5}|(?:[` + podAlphabet + `]{6,10}-)?[` + podAlphabet + `]{5})$`)
	})
	// ownNumber matches a number that isn't a part of a word such as "python3".
	ownNumber = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\b[0-9]+\b`) })
)

const podAlphabet = "bcdfghjklmnpqrstvwxz2456789"

// Client returns a holder's name without its process ID, or else its IP address.
func Client(h lock.Holder) string { return cmp.Or(h.Program(), unnamed) }

// ProgramOf returns the Program of a holder.
func ProgramOf(h lock.Holder) string { return Program(Client(h)) }

// SameCommand reports whether two clients differ only in their hosts, or in numbers.
func SameCommand(a, b string) bool {
	command := func(client string) string { return Pattern(client[strings.IndexByte(client, ' ')+1:], "") }
	return a == b || command(a) == command(b)
}

// Workload returns the name of the Kubernetes workload whose pod a client runs in, or "" if its host isn't such a pod.
func Workload(client string) string {
	host, _, _ := strings.Cut(client, " ")
	name := podSuffix().ReplaceAll([]byte(host), nil)
	if len(name) == len(host) {
		return ""
	}
	return string(name)
}

// maxKnownClients limits the results that Program remembers.
const maxKnownClients = 4096

// known has no common mutex, because the service must not wait for a search that goes through thousands of clients.
var known struct {
	programs sync.Map
	added    atomic.Uint64
}

// Program returns the name that all copies of a client share, such as "checkout-* worker.py" for
// "checkout-7d9f8b6c5d-x2k9p worker.py[7]". The host remains a part of it, because many services run a "main.py".
func Program(name string) string {
	client := lock.Holder{Name: name}.Program()
	if program, isKnown := known.programs.Load(client); isKnown {
		return program.(string)
	}
	count := known.added.Add(1)
	if count%maxKnownClients == 0 {
		known.programs.Clear()
	}
	client = strings.Clone(client) // it can be a part of a large block
	program := deriveProgram(client)
	known.programs.Store(client, program)
	return program
}

func deriveProgram(client string) string {
	if _, err := netip.ParseAddr(client); err == nil {
		return unnamed
	}
	host, command, hasCommand := strings.Cut(client, " ")
	host = Pattern(string(podSuffix().ReplaceAll([]byte(host), []byte("-*"))), "")
	if !hasCommand {
		return host
	}
	return host + " " + string(ownNumber().ReplaceAll([]byte(command), []byte("*")))
}
