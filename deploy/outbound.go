package deploy

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/bundle/outbound"
)

// proxyPasswordFile has the password for the user in Outbound.Proxy.
const proxyPasswordFile = "proxy-password"

// maxNoProxy limits the entries of Outbound.NoProxy.
const maxNoProxy = 256

// Outbound says how the nodes reach receivers, the identity provider and the trace collector in a company's network.
type Outbound struct {
	// Proxy is the URL of an HTTP proxy. It may name a user, whose password is in the bundle's file proxy-password.
	Proxy string `toml:"proxy,omitempty" json:"proxy,omitempty"`
	// NoProxy lists the domains, addresses and subnets that the nodes reach directly.
	NoProxy []string `toml:"no_proxy,omitempty" json:"no_proxy,omitempty"`
	// CA has certificates in PEM form, which the nodes trust for these connections in addition to the system's.
	CA string `toml:"ca,omitempty,multiline" json:"ca,omitempty"`
}

func (o *Outbound) isEmpty() bool {
	return o == nil || o.Proxy == "" && o.CA == "" && len(o.NoProxy) == 0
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
		c.caText("outbound.ca", o.CA)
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
		if !validNoProxy(entry) {
			const text = "invalid entry %q: use one domain, address or subnet, such as corp.example.com or 10.0.0.0/8"
			c.fault(fmt.Sprintf("outbound.no_proxy[%d]", i), text, entry)
		}
	}
}

func (c *checker) proxy(address string) {
	u, err := outbound.ParseProxy(address)
	if err != nil {
		c.fault("outbound.proxy", "%v", err)
		return
	}
	if _, hasPassword := u.User.Password(); hasPassword {
		c.fault("outbound.proxy", "the URL contains a password, but this file is not secret: "+
			"keep only USER@ in the URL, and write the password into the bundle's file %s", proxyPasswordFile)
	}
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
