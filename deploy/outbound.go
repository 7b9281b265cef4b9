package deploy

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// proxyPasswordFile has the password for the user in Outbound.Proxy.
const proxyPasswordFile = "proxy-password"

// maxNoProxy limits the entries of Outbound.NoProxy.
const maxNoProxy = 256

// Outbound says how the nodes reach receivers, the identity provider and the trace collector in a company's network.
type Outbound struct {
	// Proxy is the URL of an HTTP proxy. It may name a user, whose password is in the bundle's file `proxy-password`.
	Proxy string `toml:"proxy,omitempty" json:"proxy,omitempty"`
	// NoProxy lists the domains, addresses and subnets that the nodes reach directly.
	NoProxy []string `toml:"no_proxy,omitempty" json:"no_proxy,omitempty"`
	// CA is your company's CA as PEM text. The nodes trust it for these connections, in addition to the system's.
	CA string `toml:"ca,omitempty,multiline" json:"ca,omitempty"`
}

func (o *Outbound) isEmpty() bool {
	return o == nil || o.Proxy == "" && o.CA == "" && len(o.NoProxy) == 0
}

// withEncodedUser returns the section with the backslash of a Windows user, as in DOMAIN\user, encoded for a URL.
func (o *Outbound) withEncodedUser() *Outbound {
	if o == nil {
		return nil
	}
	encoded, login := *o, outbound.Login(o.Proxy)
	encoded.Proxy = strings.Replace(o.Proxy, login, strings.ReplaceAll(login, `\`, "%5C"), 1)
	return &encoded
}

func (o *Outbound) hasProxyUser() bool {
	if o == nil {
		return false
	}
	u, err := outbound.ParseProxy(o.Proxy)
	return err == nil && u.User != nil
}

// proxyPassword returns the file with the proxy's password. The nodes don't get a copy, because outbound.File contains it.
func proxyPassword() addedFile {
	isOneLine := func(text []byte) bool {
		password := input.Trim(string(text))
		return password != "" && utf8.ValidString(password) && !strings.ContainsFunc(password, unicode.IsControl)
	}
	return addedFile{
		name: proxyPasswordFile, secret: true, valid: isOneLine,
		invalid: "invalid content in the bundle's file " + proxyPasswordFile + ": write only the password into it, on one line",
	}
}

// outbound gives each node its outbound.File.
func (m *maker) outbound() error {
	o := m.s.Outbound
	password := input.Trim(string(m.keep.text(proxyPasswordFile)))
	note := func(text string) { m.out.Notes = append(m.out.Notes, Note{proxyPasswordFile, text}) }
	switch {
	case o.hasProxyUser() && password == "":
		note("is missing, so the proxy may reject the nodes: write the password into this file in the bundle's directory, and render again")
	case !o.hasProxyUser() && password != "":
		note("isn't used: name its user in outbound.proxy, as in http://USER@proxy.example.com:3128")
		password = ""
	}
	if o == nil {
		return nil
	}

	settings := outbound.Settings{CA: string(onlyCertificates([]byte(o.CA))), Proxy: o.Proxy, ProxyPassword: password, NoProxy: o.NoProxy}
	for _, n := range m.s.Nodes {
		m.out.put(nodeDir(n.ID)+"/"+outbound.File, modeSecret, settings.Encode())
	}
	return nil
}

// outbound validates the section of that name.
func (c *checker) outbound() {
	o := c.s.Outbound
	if o == nil {
		return
	}
	if o.CA != "" {
		c.caText(outboundCAField, o.CA)
	}
	if o.Proxy != "" {
		c.proxy(o.Proxy)
	} else if len(o.NoProxy) > 0 {
		c.note("outbound.no_proxy", "has no effect without outbound.proxy")
	}

	if len(o.NoProxy) > maxNoProxy {
		c.fault("outbound.no_proxy", "too many entries: the limit is %d", maxNoProxy)
		return
	}
	for i, entry := range o.NoProxy {
		c.noProxy(fmt.Sprintf("outbound.no_proxy[%d]", i), entry)
	}
}

func (c *checker) noProxy(field, entry string) {
	const invalid = "invalid entry %q: use one domain, address or subnet, such as corp.example.com or 10.0.0.0/8"
	const ranged = "%q is a range of addresses, which matches nothing: use subnets such as 10.0.0.0/24, or list each address"
	wasAccepted := c.before.Outbound != nil && slices.Contains(c.before.Outbound.NoProxy, entry) && validNoProxy(entry)
	switch {
	case isAddressRange(entry) && wasAccepted:
		c.note(field, ranged, entry)
	case isAddressRange(entry):
		c.fault(field, ranged, entry)
	case strings.ContainsAny(entry, ",;"):
		c.fault(field, invalid+`, and list each separately, as in ["a", "b"]`, entry)
	case !validNoProxy(entry):
		c.fault(field, invalid, entry)
	}
}

func (c *checker) proxy(address string) {
	if hasPassword := strings.Contains(outbound.Login(address), ":"); hasPassword {
		c.fault("outbound.proxy", "invalid proxy: the URL contains a password, but this file is not secret: "+
			"keep only USER@ in the URL, and write the password into the bundle's file %s", proxyPasswordFile)
		return
	}
	if _, err := outbound.ParseProxy(address); err != nil {
		c.fault("outbound.proxy", "%v", err)
	}
}

// isAddressRange reports whether a valid host name is meant as addresses, such as 10.0.0.1-10.0.0.9 or 10.0.0.1-9.
func isAddressRange(host string) bool {
	return strings.Contains(host, ".") && strings.Contains(host, "-") && strings.Trim(host, "0123456789.-") == ""
}

func validNoProxy(entry string) bool {
	subnet, _ := netip.ParsePrefix(entry)
	ip, _ := netip.ParseAddr(entry)
	if subnet.IsValid() || ip.IsValid() {
		return true
	}
	host, port, err := net.SplitHostPort(entry)
	hasPort := err == nil && strings.Trim(port, "0123456789") == ""
	if !hasPort {
		host = entry
	}
	host = strings.TrimPrefix(host, "*.")
	return validHost(strings.TrimPrefix(host, "."))
}
