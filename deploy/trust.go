package deploy

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// The two CAs of a cluster. Nodes accept every node and operator whose certificate the cluster CA has
// signed. So this CA signs nothing else. The service CA signs for clients, servers and consoles.
const (
	ClusterCA = "cluster"
	ServiceCA = "service"
)

// CAStep is a step in replacing a CA without downtime.
type CAStep string

// The steps, in order.
const (
	CABegin  CAStep = "begin"  // also trust the new CA
	CASwitch CAStep = "switch" // sign all certificates with the new CA
	CAFinish CAStep = "finish" // no longer trust the old CA
)

// trust is a CA with all certificates that are trusted while it is replaced. In ca/, NAME-ca.pem
// and NAME-ca-key.pem belong to the current CA, NAME-ca-next.pem to the next one, and
// NAME-ca-old.pem to the previous one.
type trust struct {
	name   string
	signer *authority // nil if its key is not in the bundle
	file   []byte     // trusted certificates, in PEM form
}

func caFile(name, suffix string) string { return "ca/" + name + "-ca" + suffix + ".pem" }

// caNotice is the content of ca/KEEP-OFFLINE.txt.
const caNotice = `ANYONE WITH A KEY FROM THIS DIRECTORY CAN ADD A NODE TO THE CLUSTER, AND READ AND CHANGE EVERY LOCK.

Nodes, clients and users don't need this directory. If it has files that end in -key.pem, move them
to offline storage, such as an encrypted drive in a safe. To add a node, to renew certificates or
to replace a CA, name their directory with --ca-keys.

The cluster works without these files until its certificates expire. MANIFEST.json has the dates.
`

// authorities loads or creates both CAs.
func (m *maker) authorities() (err error) {
	if m.cluster, err = m.authority(ClusterCA); err != nil {
		return err
	}
	if m.service, err = m.authority(ServiceCA); err != nil {
		return err
	}
	m.out.put("ca/KEEP-OFFLINE.txt", modeOpen, []byte(caNotice))
	return nil
}

// caState has the files of a CA. Missing files are nil.
type caState struct{ cert, key, next, nextKey, old []byte }

func (c *caState) files() map[string][]byte {
	return map[string][]byte{"": c.cert, "-key": c.key, "-next": c.next, "-next-key": c.nextKey, "-old": c.old}
}

// advance performs one step of replacing a CA.
func (c *caState) advance(step CAStep, name string, fresh func() (cert, key []byte, err error)) (err error) {
	switch step {
	case CABegin:
		if c.next != nil || c.old != nil {
			return fmt.Errorf("the %s CA is already being replaced: continue with the next step", name)
		}
		c.next, c.nextKey, err = fresh()
	case CASwitch:
		if c.next == nil {
			return fmt.Errorf("no new %s CA yet: run the step %s first", name, CABegin)
		}
		if c.nextKey == nil {
			return fmt.Errorf("switch to %s: %w", caFile(name, "-next-key"), ErrNoCAKey)
		}
		*c = caState{cert: c.next, key: c.nextKey, old: c.cert}
	case CAFinish:
		if c.old == nil {
			return fmt.Errorf("no certificates of a new %s CA yet: run the step %s first", name, CASwitch)
		}
		c.old = nil
	default:
		return fmt.Errorf("invalid step %q: use %s, %s or %s", step, CABegin, CASwitch, CAFinish)
	}
	return err
}

// errNoCA means that the earlier bundle has no CA certificate.
var errNoCA = errors.New("is missing, and a new CA would lock out every node and client: copy it back; its key is not needed")

// authority loads or creates a CA, and performs the requested step of its replacement.
func (m *maker) authority(name string) (*trust, error) {
	file := func(suffix string) []byte { return m.keep.text(caFile(name, suffix)) }
	c := caState{file(""), file("-key"), file("-next"), file("-next-key"), file("-old")}
	fresh := func() (cert, key []byte, err error) {
		return newAuthority(m.s.Name+" "+name+" CA", m.s.KeyType, m.permittedHosts(name), m.now)
	}
	var err error
	if c.cert == nil {
		if m.keep != nil && len(m.keep.Files) > 0 {
			return nil, fmt.Errorf("%s %w", caFile(name, ""), errNoCA)
		}
		if c.cert, c.key, err = fresh(); err != nil {
			return nil, err
		}
	}
	if m.change.ca == name {
		if err := c.advance(m.change.step, name, fresh); err != nil {
			return nil, err
		}
	}
	for suffix, data := range c.files() {
		if data == nil {
			continue
		}
		mode := modeOpen
		if strings.HasSuffix(suffix, "-key") {
			mode = modeSecret
		}
		m.out.put(caFile(name, suffix), mode, data)
	}
	t := &trust{name: name, file: bytes.Join([][]byte{c.cert, c.next, c.old}, nil)}
	if c.key == nil {
		return t, nil
	}
	pair, err := certs.KeyPair(c.cert, c.key)
	if err != nil {
		return nil, fmt.Errorf("%s and %s: %w", caFile(name, ""), caFile(name, "-key"), err)
	}
	t.signer = &authority{pair.Leaf, pair.PrivateKey.(crypto.Signer), m.s.KeyType, m.s.certificateTime()}
	if m.change.renew && m.now.After(pair.Leaf.NotAfter) {
		return nil, fmt.Errorf("the %s CA expired on %s, so new certificates would not be valid: replace it (ticketing generate rotate-ca)",
			name, pair.Leaf.NotAfter.Format(time.DateOnly))
	}
	return t, nil
}

// certificate adds a certificate and its key. It keeps those of the earlier bundle if they match
// and need no replacement. If the operator has handed out the certificate and removed it from the
// bundle, it is created again only if the CA key is available.
func (m *maker) certificate(t *trust, certFile, keyFile string, want leaf, handedOver bool) error {
	if m.change.pull {
		m.keepFile(certFile)
		m.keepFile(keyFile)
		return nil
	}
	kept := m.keep.text(certFile)
	replaced := m.change.renew || m.change.ca == t.name && m.change.step == CASwitch
	if kept != nil && !replaced {
		// The key may be missing, because the operator has handed it out.
		_, mismatch := tls.X509KeyPair(kept, m.keep.text(keyFile))
		usable := mismatch == nil || m.keep.lookup(keyFile) == nil
		series, err := certs.Parse(kept)
		usable = usable && err == nil && !m.isWithdrawn(want.uri, series.Start())
		if usable && want.fits(series.At(m.now), poolOf(t.file), m.now) {
			m.noteLife(t, series)
			m.keepFile(certFile)
			m.keepFile(keyFile)
			return nil
		}
		hasOnlyExpired := usable && m.now.After(series.End()) && want.fits(series.At(m.now), poolOf(t.file), series.End())
		if hasOnlyExpired && t.signer == nil { // an admin without the CA key must still be able to revoke a token
			m.out.Notes = append(m.out.Notes, Note{certFile, "has expired: run ticketing generate renew with --ca-keys"})
			m.keepFile(certFile)
			m.keepFile(keyFile)
			return nil
		}
	}
	switch {
	case t.signer == nil && kept == nil && handedOver && !replaced:
		m.out.Notes = append(m.out.Notes, Note{certFile, "is no longer in the bundle, and can't be created again without the CA key"})
		return nil
	case t.signer == nil:
		return fmt.Errorf("sign %s with %s: %w", certFile, caFile(t.name, "-key"), ErrNoCAKey)
	}
	cert, key, err := t.signer.issue(want, m.issueTime(want.uri))
	if err != nil {
		return err
	}
	if err := m.checkConstraints(t, cert); err != nil {
		return fmt.Errorf("sign %s: %w", certFile, err)
	}
	series, err := certs.Parse(cert)
	if err != nil {
		return fmt.Errorf("sign %s: %w", certFile, err)
	}
	m.noteLife(t, series)
	m.out.put(certFile, modeOpen, cert)
	m.out.put(keyFile, modeSecret, key)
	return nil
}
