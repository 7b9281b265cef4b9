package nodeconfig

import (
	"path/filepath"
	"testing"

	"github.com/ticketing-io/ticketing/core/config/outbound"
)

const proxySettings = `{"proxy": "proxy.example.com:3128"}`

// wantOutbound checks the running server, and then a restarted one.
func (m *machine) wantOutbound(want bool) {
	m.t.Helper()
	for range 2 {
		if got := m.running.Load().Outbound != nil; got != want {
			m.t.Errorf("the node has outbound settings: %v, want %v", got, want)
		}
		m.start()
	}
}

func TestOutboundSettingsComeAndGoWithTheirRevision(t *testing.T) {
	m := running(t)
	_, err := m.send(m.first.add(outbound.File, `{"ca": "none"}`), false)
	wantText(t, err, "invalid CA certificate")

	with := m.first.add(outbound.File, proxySettings)
	wantText(t, m.apply(with).Files, outbound.File)
	m.wantOutbound(true)

	without := with.set("")
	delete(without, outbound.File)
	wantText(t, m.apply(without).Files, outbound.File)
	m.wantOutbound(false)
}

// Copying a node's directory over the old one doesn't delete a file.
func TestAnApplyTurnsOffLeftoverOutboundSettings(t *testing.T) {
	m := running(t)
	m.write(filepath.Join(m.etc, outbound.File), []byte(proxySettings))
	m.reload()
	m.wantOutbound(true)
	m.apply(m.first)
	m.wantOutbound(false)
}
