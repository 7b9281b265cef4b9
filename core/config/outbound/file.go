// Package outbound gives a node a company's CA and proxy, for its connections to receivers, the identity provider and the trace
// collector. Nothing that accepts connections, or that connects to another node, may use it. Start reading at Settings and Network.
package outbound

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// File is the node's file with its Settings. Installed nodes have it under this name, which looks like a receiver's secret.
const File = "webhook-outbound-settings"

// Settings are the content of File. All fields are optional.
type Settings struct {
	CA            string   `json:"ca,omitempty"` // PEM
	Proxy         string   `json:"proxy,omitempty"`
	ProxyPassword string   `json:"proxy_password,omitempty"`
	NoProxy       []string `json:"no_proxy,omitempty"` // as in the variable NO_PROXY
}

// Encode returns the content of File.
func (s Settings) Encode() []byte {
	data, _ := json.MarshalIndent(s, "", "  ") // strings can't fail
	return append(data, '\n')
}

var (
	errProxy = errors.New("invalid proxy: use a URL such as http://proxy.example.com:3128")
	errPath  = fmt.Errorf("%w; PAC files aren't supported", errProxy)
	errLogin = errors.New(`invalid proxy: percent-encode special characters before the @, as in DOMAIN%5Cuser for DOMAIN\user`)
)

// Login returns what precedes the host in a proxy's URL: a user, and perhaps a colon and a password. Unlike package url, it
// allows any characters there.
func Login(text string) string {
	scheme, rest, hasScheme := strings.Cut(text, "://")
	if !hasScheme || strings.Contains(scheme, ":") {
		rest = text
	}
	return rest[:max(0, strings.LastIndex(rest, "@"))]
}

// ParseProxy parses a proxy's URL, which may lack "http://". Its error doesn't quote the text, which may contain a password.
func ParseProxy(text string) (*url.URL, error) {
	text = input.Trim(text)
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	if login := Login(text); login != "" {
		u, err := url.Parse("http://" + login + "@host")
		if err != nil || u.Host != "host" {
			return nil, errLogin
		}
	}
	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil {
		return nil, errProxy
	}
	if u.Path != "" {
		return nil, errPath
	}
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	hasValidPort := u.Port() == "" || err == nil && port > 0
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	isOnlyHost := u.Hostname() != "" && u.RawQuery+u.Fragment == ""
	if !isHTTP || !isOnlyHost || !hasValidPort {
		return nil, errProxy
	}
	return u, nil
}
