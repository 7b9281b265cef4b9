package certs

import (
	"crypto/tls"
	"net"
)

// Choice is the certificates of a port that prefers a company's certificate, which may lack some of the node's names.
type Choice struct {
	Preferred *tls.Config
	Own       *tls.Config // has all names of the node; if it is nil, Preferred is always used
	Host      string      // the node's configured name or address
}

// NewChoice returns a Choice that takes only the certificate from own, and not its demand for client certificates.
func NewChoice(preferred, own *tls.Config, host string) *Choice {
	if own != nil {
		own = own.Clone()
		own.ClientAuth, own.ClientCAs = tls.NoClientCert, nil
	}
	return &Choice{Preferred: preferred, Own: own, Host: host}
}

// UsesOwn reports whether the preferred certificate lacks the name that a client has requested.
//
// A client that connects to an IP address requests no name, so the local address of the connection stands for it. If
// neither certificate has that address, as behind NAT, the node's configured host does.
func (c *Choice) UsesOwn(requested, local string) bool {
	switch {
	case c.Own == nil:
		return false
	case requested != "":
		return !covers(c.Preferred, requested)
	case covers(c.Preferred, local):
		return false
	}
	return covers(c.Own, local) || !covers(c.Preferred, c.Host)
}

func covers(conf *tls.Config, host string) bool { return Served(conf).VerifyHostname(host) == nil }

// ConfigFor is for tls.Config.GetConfigForClient.
func (c *Choice) ConfigFor(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	local := ""
	if addr, isTCP := hello.Conn.LocalAddr().(*net.TCPAddr); isTCP {
		local = addr.IP.String()
	}
	if c.UsesOwn(hello.ServerName, local) {
		return c.Own, nil
	}
	return c.Preferred, nil
}
