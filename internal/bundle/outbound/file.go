// Package outbound gives a node a company's CA and proxy, for its connections to receivers, the identity provider and the trace
// collector. Nothing that accepts connections, or that connects to another node, may use it. Start reading at Settings and Network.
package outbound

import (
	"encoding/json"
	"errors"
	"net/url"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// File is the node's file with its Settings. It is named like a receiver's secret, because version 0.7.0 stores those files without
// reading them. After a rollback, a name that it doesn't accept would revive revoked tokens, and an unknown setting would stop it.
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

var errProxy = errors.New("invalid proxy: use a URL such as http://proxy.example.com:3128; PAC files aren't supported")

// ParseProxy parses a proxy's URL, which may lack "http://". Its error doesn't quote the text, which may contain a password.
func ParseProxy(text string) (*url.URL, error) {
	text = input.Trim(text)
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil {
		return nil, errProxy
	}
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	hasValidPort := u.Port() == "" || err == nil && port > 0
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	isOnlyHost := u.Hostname() != "" && u.Path+u.RawQuery+u.Fragment == ""
	if !isHTTP || !isOnlyHost || !hasValidPort {
		return nil, errProxy
	}
	return u, nil
}
