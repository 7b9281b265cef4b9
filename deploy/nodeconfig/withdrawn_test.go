package nodeconfig

import (
	"crypto/x509"
	"errors"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// withdraw returns the next revision, which withdraws an operator's certificate.
func (f files) withdraw(operator *x509.Certificate) files {
	next := f.set("")
	r, _ := revision.Parse(next[revision.File])
	r.Withdrawn = append(r.Withdrawn, revision.Withdrawal{Name: operatorName(operator), Through: operator.NotBefore})
	next[revision.File] = r.Encode()
	return next
}

func TestAWithdrawnOperatorStaysOut(t *testing.T) {
	m := running(t)
	b, _ := ours()
	eve := certs.Authorities(b.File("admins/eve/operator.pem"))
	_, err := m.send(m.first.withdraw(m.operator[0]), true)
	wantText(t, err, "lock out its operator ops, whose certificate it withdraws")

	next := m.first.withdraw(eve[0]).set("max_waiters = 99")
	wantText(t, m.apply(next).Revoked, "operator certificate eve")
	if revoked := m.apply(next).Revoked; len(revoked) > 0 {
		t.Errorf("a repeated apply has revoked %v", revoked)
	}

	m.refuse = func(cfg *config.Config) error {
		if cfg.MaxWaiters == 99 {
			return errors.New("no memory")
		}
		return nil
	}
	m.start()
	wantText(t, m.Status().Returned, "no memory")
	if !m.Withdrawn(eve[0]) || m.Withdrawn(m.operator[0]) {
		t.Error("with the previous settings, want only eve's certificate withdrawn")
	}

	m.operator = eve
	_, err = m.send(next.set(""), false)
	wantText(t, err, "operator eve was withdrawn")
}

func TestAWithdrawalCountsWithoutApply(t *testing.T) {
	m := newMachine(t)
	closed := m.first.edit(SettingsFile, "allow_apply = true", "")
	m.mount(closed)
	m.start()
	m.mount(closed.withdraw(m.operator[0]))
	m.reload()
	if !m.Withdrawn(m.operator[0]) {
		t.Error("the certificate still counts after a reload")
	}
}
