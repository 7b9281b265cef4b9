package admin

import (
	"crypto/tls"
	"net"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

// BaseURL returns the URL at which a browser opens a console that listens on an address. conf is nil without TLS.
//
// A browser can't open an address such as [::], and rejects a host that the certificate doesn't name.
func BaseURL(addr string, conf *tls.Config) string {
	if conf == nil {
		return "http://" + addr
	}
	host, port, _ := net.SplitHostPort(addr)
	leaf := certs.Served(conf)
	candidates := []string{host, "localhost"}
	if !loopback.Is(addr) {
		candidates = append([]string{host}, leaf.DNSNames...)
		for _, ip := range leaf.IPAddresses {
			candidates = append(candidates, ip.String())
		}
		// A link may be opened on another machine, so the names that work only on this one come last.
		candidates = append(slices.DeleteFunc(slices.Clone(candidates), loopback.Is), candidates...)
	}
	opens := func(name string) bool { return !strings.Contains(name, "*") && leaf.VerifyHostname(name) == nil }
	first := slices.IndexFunc(candidates, opens)
	switch {
	case first >= 0:
		host = candidates[first]
	case net.ParseIP(host).IsUnspecified():
		host = "localhost"
	}
	return "https://" + net.JoinHostPort(host, port)
}
