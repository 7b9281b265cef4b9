package journal

import (
	"math"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// Kind says what a Record describes. The numbers are part of the stored format.
type Kind uint8

// The first three kinds are holds, named after how they ended.
const (
	Released Kind = iota
	Expired
	Forced
	StaleRelease // a release whose grant had already ended
	StaleRenewal // the same for a renewal
	Tries        // acquires of one client that found a key taken, and didn't want to wait
	kinds
)

// IsHold reports whether a record of this kind is a hold that has ended.
func (k Kind) IsHold() bool { return k <= Forced }

// Record is one entry of the journal. The fields after Client take no space if they are zero.
type Record struct {
	Kind     Kind
	Key      string
	From, To units.Micros
	Token    uint64
	Owner    uint64
	Client

	Port             uint16
	Errored, Standby bool

	Waited, Cooldown, Lease           uint64 // ms; a StaleRelease has waited since the end of its work
	Renewals, Slots, ExitCode, Signal uint64
	Count                             uint64 // of Tries; the other kinds keep their Marks and their Loss here

	Source, Outcome, Note         string
	ReleaserName, ReleaserAddress string
}

// Marks are what a release has said about a lost lock. They are stored in Record.Count, because a reader of
// the format takes an unknown flag for damage.
type Marks uint64

// The marks. The numbers are part of the stored format.
const (
	GaveUp Marks = 1 << iota
	StillRunning
)

// Mark adds marks to a record that is not of the kind Tries.
func (r *Record) Mark(m Marks) { r.Count |= uint64(m) }

// Has reports whether a record has a mark.
func (r *Record) Has(m Marks) bool { return r.Kind != Tries && Marks(r.Count)&m != 0 }

// Above the marks, Count has four bits for the reason of a loss, and then its time. This is part of the stored format.
const (
	lossShift     = 4
	lossMask      = 1<<4 - 1
	lossTimeShift = 8
)

// SetLoss adds why a lock was lost, and for how many ms that cause had lasted, to a record that is not of the kind Tries.
func (r *Record) SetLoss(reason uint8, lasted uint32) {
	r.Count |= uint64(reason&lossMask)<<lossShift | uint64(lasted)<<lossTimeShift
}

// Loss returns what SetLoss was given, or zeros.
func (r *Record) Loss() (reason uint8, lasted uint32) {
	if r.Kind == Tries {
		return 0, 0
	}
	return uint8(r.Count >> lossShift & lossMask), uint32(r.Count >> lossTimeShift)
}

// Client identifies a client across its connections.
type Client struct{ Name, Host string }

// The numbers of optional fields.
const (
	numberFields = 8
	textFields   = 5
)

// numbers returns the optional numbers in their stored order.
func (r *Record) numbers() [numberFields]*uint64 {
	return [...]*uint64{&r.Waited, &r.Count, &r.Renewals, &r.Slots, &r.Cooldown, &r.Lease, &r.ExitCode, &r.Signal}
}

// texts returns the optional texts in their stored order.
func (r *Record) texts() [textFields]*string {
	return [...]*string{&r.Source, &r.Outcome, &r.Note, &r.ReleaserName, &r.ReleaserAddress}
}

// hasOptional reports whether any of the numbers or texts is set, much faster than a loop over them.
func (r *Record) hasOptional() bool {
	numbers := r.Waited | r.Count | r.Renewals | r.Slots | r.Cooldown | r.Lease | r.ExitCode | r.Signal
	length := len(r.Source) + len(r.Outcome) + len(r.Note) + len(r.ReleaserName) + len(r.ReleaserAddress)
	return numbers != 0 || length > 0
}

// SetAddress sets Host and Port. An address without a usual port is kept whole in Host.
func (r *Record) SetAddress(address string) {
	r.Host, r.Port = address, 0
	colon := strings.LastIndexByte(address, ':')
	if colon < 0 {
		return
	}
	digits := address[colon+1:]
	port, err := strconv.Atoi(digits) // it is faster than ParseUint, but accepts a sign
	isUsual := err == nil && digits[0] >= '1' && port <= math.MaxUint16
	if isUsual {
		r.Host, r.Port = address[:colon], uint16(port)
	}
}

// Address returns what SetAddress was given.
func (r *Record) Address() string {
	if r.Port == 0 {
		return r.Host
	}
	return r.Host + ":" + strconv.Itoa(int(r.Port))
}
