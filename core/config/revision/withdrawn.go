package revision

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"
)

// MaxWithdrawn is the number of former operators that a Revision can list. They fit into MaxBytes.
const MaxWithdrawn = 256

// validName admits the names of operators, as package link does.
var validName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`) })

// Withdrawal ends the certificates of an operator who has lost the role admin, also those from before a renewal.
//
// It compares only dates that the generator has written, so the clocks of the nodes don't matter. A later admin
// of the same name gets a certificate that starts after Through.
type Withdrawal struct {
	Name string `json:"name"`
	// Through is the latest start of a withdrawn certificate.
	Through time.Time `json:"through"`
}

// Withdrawals has at most one Withdrawal for each name.
type Withdrawals []Withdrawal

// Through returns the latest start of an operator's withdrawn certificates, or the zero time if there are none.
func (list Withdrawals) Through(name string) time.Time {
	i := slices.IndexFunc(list, func(w Withdrawal) bool { return w.Name == name })
	if i < 0 {
		return time.Time{}
	}
	return list[i].Through
}

// Covers reports whether an operator's certificate with this start is withdrawn.
func (list Withdrawals) Covers(name string, start time.Time) bool {
	through := list.Through(name)
	return !through.IsZero() && !start.After(through)
}

func (list Withdrawals) check() error {
	if len(list) > MaxWithdrawn {
		return fmt.Errorf("too many withdrawn operators: the limit is %d", MaxWithdrawn)
	}
	seen := map[string]bool{}
	for _, w := range list {
		if !validName().MatchString(w.Name) || w.Through.IsZero() || seen[w.Name] {
			return errors.New("invalid withdrawn operator: each needs a time, and a valid name of its own")
		}
		seen[w.Name] = true
	}
	return nil
}
