package volume

import (
	"fmt"
	"strings"
	"testing"
)

func TestNetworkCheck(t *testing.T) {
	const valid = "<nil>"
	for _, c := range []struct{ address, gateway, want string }{
		{"10.0.0.5/24", "10.0.0.1", valid},
		{"10.0.0.255/23", "10.0.1.0", valid},
		{"10.0.0.0/31", "10.0.0.1", valid},
		{"fd00::5/64", "fe80::1", valid},
		{"fd00::5/64", "fe80::1%eth0", "names an interface"},
		{"203.0.113.5/32", "172.31.1.1", valid},
		{"203.0.113.5/32", "fd00::1", "outside the subnet"},
		{"203.0.113.5/32", "127.0.0.1", "reserved"},
		{"10.0.0.5", "", "prefix length"},
		{"10.0.0.0/24", "", "reserved"},
		{"127.0.0.2/8", "", "reserved"},
		{"10.0.0.5/24", "10.0.0.255", "reserved"},
		{"10.0.0.5/24", "10.0.1.1", "outside the subnet 10.0.0.0/24"},
		{"10.0.0.5/24", "fd00::1", "outside the subnet"},
		{"10.0.0.5/24", "10.0.0.5", "own address"},
		{"", "10.0.0.1", "needs a static address"},
	} {
		err := Network{Address: c.address, Gateway: c.gateway}.Check()
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestOnlyASingleAddressDeclaresItsGatewayOnLink(t *testing.T) {
	for _, c := range []struct{ address, gateway, end string }{
		{"203.0.113.5/32", "172.31.1.1", "/32\nDNS=10.0.0.2\n\n[Route]\nGateway=172.31.1.1\nGatewayOnLink=yes\n"},
		{"10.0.0.5/24", "10.0.0.1", "Gateway=10.0.0.1\nDNS=10.0.0.2\n"},
		{"fd00::5/128", "fe80::1", "Gateway=fe80::1\nDNS=10.0.0.2\n"},
	} {
		text := Network{Address: c.address, Gateway: c.gateway, DNS: []string{"10.0.0.2"}}.Text()
		if !strings.HasSuffix(text, c.end) {
			t.Errorf("got:\n%s", text)
		}
	}
}

func FuzzNetworkValuesStayOnTheirLines(f *testing.F) {
	f.Add("10.0.0.1", "10.0.0.2", "corp.local")
	f.Add("fe80::1%a\nDHCP=yes", "10.0.0.2", "corp.local")
	f.Add("10.0.0.1", `fe80::1%\`, "corp.local")
	f.Add("10.0.0.1", "10.0.0.2", "corp.local\n")
	f.Fuzz(func(t *testing.T, gateway, server, domain string) {
		n := Network{Address: "10.0.0.5/24", Gateway: gateway, DNS: []string{server}, SearchDomains: []string{domain}}
		escapes := strings.ContainsAny(gateway+server+domain, "\r\n\x00\\ ")
		if escapes && n.Check() == nil {
			t.Errorf("accepted:\n%s", n.Text())
		}
	})
}
