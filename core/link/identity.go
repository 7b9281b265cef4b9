package link

import (
	"crypto/x509"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
)

// Identity identifies one side of a stream. TLS proves it by a certificate. Without TLS, it is what
// the other side claims.
type Identity struct {
	ID       string // node ID or operator name; empty for an operator without TLS
	Operator bool
}

// String formats an identity for logs and errors, such as "node n1".
func (i Identity) String() string {
	switch {
	case !i.Operator:
		return "node " + i.ID
	case i.ID == "":
		return "operator without a certificate"
	default:
		return "operator " + i.ID
	}
}

// MaxID is the maximum length of a node ID or operator name in bytes. It keeps logs and tables readable.
const MaxID = 64

// IDRule says which IDs are valid.
var IDRule = fmt.Sprintf("use 1 to %d letters, digits, dots, underscores or hyphens", MaxID)

var idPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(fmt.Sprintf(`^[A-Za-z0-9._-]{1,%d}$`, MaxID))
})

// ValidID reports whether s can be the ID of a node or the name of an operator. It is also safe as
// a file name.
func ValidID(s string) bool { return idPattern().MatchString(s) && s != "." && s != ".." }

// A certificate identifies a node or an operator by exactly one URI with one of these prefixes.
const (
	scheme      = "ticketing"
	NodeURI     = scheme + "://node/"     // followed by the node ID
	OperatorURI = scheme + "://operator/" // followed by the operator name
)

var errNoIdentity = errors.New("certificate must have exactly one URI " + NodeURI + "ID or " + OperatorURI + "NAME")

// identityOf returns the identity in a certificate. It does not check who signed the certificate.
func identityOf(cert *x509.Certificate) (Identity, error) {
	var found []string
	for _, u := range cert.URIs {
		if strings.EqualFold(u.Scheme, scheme) {
			found = append(found, u.String())
		}
	}
	if len(found) != 1 {
		return Identity{}, errNoIdentity
	}
	if id, ok := strings.CutPrefix(found[0], NodeURI); ok && ValidID(id) {
		return Identity{ID: id}, nil
	}
	if name, ok := strings.CutPrefix(found[0], OperatorURI); ok && ValidID(name) {
		return Identity{ID: name, Operator: true}, nil
	}
	return Identity{}, fmt.Errorf("%w: %q", errNoIdentity, found[0])
}
