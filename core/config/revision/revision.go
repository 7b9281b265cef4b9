// Package revision identifies the versions of a bundle (a cluster's generated configuration), so that a node can tell a newer
// version from an outdated copy without relying on clocks. A revision also lists the admins' certificates that have been revoked.
package revision

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

const (
	// File has a node's Revision. It lies beside ticketing.toml.
	File = "revision.json"
	// StampFile lies beside File on a node. Each run of install.sh writes a new random line into it.
	StampFile = "installed"

	// Format is the version of File.
	Format = 1
	// MaxAncestors is the number of earlier revisions that a Revision remembers.
	MaxAncestors = 1000
	// MaxBytes is the maximum size of File.
	MaxBytes = 64 << 10

	idBytes = 8
)

// validID admits only text that is safe in messages and in scripts.
var validID = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[0-9A-Za-z_-]{1,32}$`) })

// Revision is one version of the files of all nodes. The zero value stands for files without a revision.
type Revision struct {
	Format int `json:"format"`
	// Cluster is the same in all revisions of a bundle.
	Cluster string `json:"cluster"`
	// Number counts from 1, for people. Two copies of a bundle can each reach the same number.
	Number int    `json:"number"`
	ID     string `json:"id"`
	// Ancestors are the IDs of the earlier revisions, newest first.
	Ancestors []string `json:"ancestors"`
	// Withdrawn are the operator certificates that a node with this revision rejects.
	Withdrawn Withdrawals `json:"withdrawn,omitempty"`
}

// First returns the first revision of a new cluster.
func First() Revision {
	return Revision{Format: Format, Cluster: newID(), Number: 1, ID: newID(), Ancestors: []string{}}
}

// Next returns a new revision that descends from r. After the zero value, that is a First.
func (r Revision) Next() Revision {
	if r.IsZero() {
		return First()
	}

	ancestors := append([]string{r.ID}, r.Ancestors...)
	ancestors = ancestors[:min(len(ancestors), MaxAncestors)]
	return Revision{Format: Format, Cluster: r.Cluster, Number: r.Number + 1, ID: newID(), Ancestors: ancestors, Withdrawn: r.Withdrawn}
}

// Overruling returns a new revision that descends from r and from the revisions of other copies, so that nodes with any of them
// accept it. It has only the withdrawals of r.
func Overruling(r Revision, others []Revision) Revision {
	next := r.Next()
	for _, other := range others {
		isKnown := func(id string) bool { return slices.Contains(next.Ancestors, id) }
		added := slices.DeleteFunc(append([]string{other.ID}, other.Ancestors...), isKnown)
		next.Ancestors = slices.Insert(next.Ancestors, 1, added...)
		next.Number = max(next.Number, other.Number+1)
	}
	next.Ancestors = next.Ancestors[:min(len(next.Ancestors), MaxAncestors)]
	return next
}

func newID() string {
	id := make([]byte, idBytes)
	rand.Read(id) // never fails
	return hex.EncodeToString(id)
}

// IsZero reports whether r stands for files without a revision.
func (r Revision) IsZero() bool { return r.ID == "" }

// Descends reports whether r is the revision from, or one of the MaxAncestors that followed it. Nothing
// descends from the zero value.
func (r Revision) Descends(from Revision) bool {
	if from.IsZero() || r.Cluster != from.Cluster {
		return false
	}
	return r.ID == from.ID || slices.Contains(r.Ancestors, from.ID)
}

// Follows reports whether r descends from another revision, and is not the same.
func Follows(r, from Revision) bool { return r.ID != from.ID && r.Descends(from) }

// Short returns the revision without its lists, for reports.
func Short(r Revision) *Revision {
	r.Ancestors, r.Withdrawn = nil, nil
	return &r
}

// String returns the number and the start of the ID, such as "7 (3fa85f64)".
func (r Revision) String() string {
	if r.IsZero() {
		return "none"
	}
	return fmt.Sprintf("%d (%.8s)", r.Number, r.ID)
}

// Encode returns the content of File. It is one line, in which installers find the fields.
func (r Revision) Encode() []byte {
	data, _ := json.Marshal(r) // strings and numbers can't fail
	return append(data, '\n')
}

// Parse reads the content of File. It ignores unknown fields, and rejects a newer format.
func Parse(data []byte) (Revision, error) {
	r, err := decode(data)
	if err == nil {
		err = r.Check()
	}
	if err != nil {
		return Revision{}, fmt.Errorf("%s: %w", File, err)
	}
	return r, nil
}

func decode(data []byte) (Revision, error) {
	if len(data) > MaxBytes {
		return Revision{}, fmt.Errorf("too large: the limit is %d bytes", MaxBytes)
	}
	text, err := input.Decode(data)
	if err != nil {
		return Revision{}, err
	}

	var r Revision
	err = safedecode.Settings.JSON(text, &r)
	return r, err
}

// Check returns an error if r has another format, or a field that the generator can't have written.
func (r Revision) Check() error {
	if r.Format != Format {
		return fmt.Errorf("unsupported format %d instead of %d: use the version of ticketing that made the bundle", r.Format, Format)
	}
	if r.Number < 1 {
		return fmt.Errorf("invalid number %d: revisions count from 1", r.Number)
	}
	if len(r.Ancestors) > MaxAncestors {
		return fmt.Errorf("too many ancestors: the limit is %d", MaxAncestors)
	}
	for _, id := range append([]string{r.Cluster, r.ID}, r.Ancestors...) {
		if !validID().MatchString(id) {
			return errors.New("invalid ID: an ID has 1 to 32 letters, digits, hyphens and underscores")
		}
	}
	return r.Withdrawn.check()
}
