package volume

import (
	"cmp"
	"fmt"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// ServicesFile has the Services of a node. It is missing if there are none.
const ServicesFile = "appliance.json"

// ServicesFormat is increased when older appliances would misread ServicesFile.
const ServicesFormat = 1

// Services are the servers that the operating system of an appliance uses.
type Services struct {
	Format       int      `json:"format"`
	TimeServers  []string `json:"time_servers,omitempty"`
	SyslogServer string   `json:"syslog_server,omitempty"`
}

// ParseServices parses ServicesFile; nil means that it is missing. The results need no quoting in a
// configuration file.
func ParseServices(data []byte) (timeServers []string, syslog Syslog, err error) {
	if data == nil {
		return nil, syslog, nil
	}
	var s Services
	if err := safedecode.Settings.JSON(data, &s); err != nil {
		return nil, syslog, fmt.Errorf("%s: %w", ServicesFile, err)
	}
	if s.Format != ServicesFormat {
		return nil, syslog, fmt.Errorf("%s: unsupported format %d: update the appliance first", ServicesFile, s.Format)
	}
	for _, host := range s.TimeServers {
		if err := CheckHost(host); err != nil {
			return nil, syslog, err
		}
	}
	syslog, err = ParseSyslog(s.SyslogServer)
	return s.TimeServers, syslog, err
}

var hostName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9.-]{0,252}$`)
})

// CheckHost returns an error unless a text is a host name or an IP address.
func CheckHost(host string) error {
	if ip, err := netip.ParseAddr(host); err == nil && ip.Zone() == "" || hostName().MatchString(host) {
		return nil
	}
	return fmt.Errorf("invalid host %.80q: use a name or an IP address, without a port", host)
}

// Syslog is the address of a syslog server. The zero value means none.
type Syslog struct {
	Protocol, Host string
	Port           uint64
}

// ParseSyslog parses an address such as tcp://logs.example.com:514. The port is optional.
func ParseSyslog(text string) (Syslog, error) {
	if text == "" {
		return Syslog{}, nil
	}
	if u, err := url.Parse(text); err == nil && (text == "tcp://"+u.Host || text == "udp://"+u.Host) && CheckHost(u.Hostname()) == nil {
		ambiguous := strings.Count(u.Host, ":") > 1 && u.Host[0] != '['
		if port, err := strconv.ParseUint(cmp.Or(u.Port(), "514"), 10, 16); err == nil && port > 0 && !ambiguous {
			return Syslog{u.Scheme, u.Hostname(), port}, nil
		}
	}
	return Syslog{}, fmt.Errorf("invalid syslog server %.80q: use tcp://HOST:PORT or udp://HOST:PORT", text)
}
