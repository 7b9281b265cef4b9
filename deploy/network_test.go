package deploy

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

// staticSpec has three appliances with the addresses 10.0.0.1 to 10.0.0.3.
func staticSpec() Spec {
	s := specOf("abc", TargetAppliance)
	s.Gateway, s.DNS, s.SearchDomains = "10.0.0.254", []string{"10.0.0.53"}, []string{"corp.local", "example.com"}
	for i := range s.Nodes {
		s.Nodes[i].Address = s.Nodes[i].Hosts[1] + "/24"
	}
	return s
}

func TestEachNetworkMistakeIsReportedOnce(t *testing.T) {
	for want, change := range map[string]func(*Spec){
		"error node[1].address: duplicate address":   func(s *Spec) { s.Nodes[1].Address = "10.0.0.1/16" },
		"error node[2].address: duplicate address":   func(s *Spec) { s.Nodes[2].Address, s.Nodes[2].Hosts = "10.0.0.1/24", []string{"10.0.0.1"} },
		"error node[0].address: invalid address":     func(s *Spec) { s.Nodes[0].Address, s.Nodes[0].Hosts = "10.0.0.1", nil },
		"error gateway: gateway 10.0.1.1 is outside": func(s *Spec) { s.Gateway = "10.0.1.1" },
		"error gateway: invalid address":             func(s *Spec) { s.Gateway = "router" },
		"error gateway: a gateway needs static":      func(s *Spec) { s.Nodes = nodesOf("abc") },
		"error node[1].gateway: gateway 10.0.1.1":    func(s *Spec) { s.Nodes[1].Gateway = "10.0.1.1" },
		"error dns[0]: invalid address":              func(s *Spec) { s.DNS[0] = "dc1" },
		"error search_domains[1]: invalid":           func(s *Spec) { s.SearchDomains[1] = "10.0.0.2" },
		"error target: only the target appliance":    func(s *Spec) { s.Target, s.Nodes = TargetDeb, nodesOf("abc") },
		"you need a DHCP reservation for b.example":  func(s *Spec) { s.Nodes[1].Address = "" },
		"a, b, c can't find other nodes":             func(s *Spec) { s.DNS = nil },
		"a, b, c can reach only the local subnet":    func(s *Spec) { s.Gateway = "" },
		"IPv4 gateway, node a can":                   func(s *Spec) { s.Nodes[0].Gateway = "fe80::1" },
		"duplicate address 10.0.0.9": func(s *Spec) {
			s.Nodes[0].Address, s.Nodes[1].Address, s.Nodes[1].Hosts = "10.0.0.9/24", "", []string{"10.0.0.9"}
		},
		"other nodes connect to 10.0.0.9": func(s *Spec) { s.Nodes[0].Hosts = []string{"10.0.0.9"} },
	} {
		s := staticSpec()
		change(&s)
		notes, err := s.CheckNew()
		got := Faults(notes).Error()
		if err != nil {
			got = "error " + err.Error()
		}
		if !strings.Contains(got, want) || strings.Contains(got, "\n") {
			t.Errorf("got %q, want only %q", got, want)
		}
	}
}

func TestNodesOverrideTheClustersNetwork(t *testing.T) {
	s := staticSpec()
	s.Nodes[1].Address, s.Nodes[1].Gateway, s.Nodes[1].DNS = "10.1.0.2/24", "10.1.0.1", []string{"10.1.0.53"}
	s.Nodes[2].Address = ""
	change, err := AddNode(render(t, s, Options{}), Node{ID: "d", Hosts: []string{"d"}, Address: "10.1.0.4/24"}, Options{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	const domains = "Domains=corp.local example.com\n"
	for id, want := range map[string]string{
		"a": "Address=10.0.0.1/24\nGateway=10.0.0.254\nDNS=10.0.0.53\n" + domains,
		"b": "Address=10.1.0.2/24\nGateway=10.1.0.1\nDNS=10.1.0.53\n" + domains,
		"c": "DHCP=yes\nDNS=10.0.0.53\n" + domains + "\n[DHCPv4]\nClientIdentifier=mac\nUseDNS=no\n",
		"d": "Address=10.1.0.4/24\nGateway=10.1.0.1\nDNS=10.1.0.53\n" + domains,
	} {
		if !bytes.Contains(change.Bundle.File(nodeDir(id)+"/"+volumeFile), []byte(want)) {
			t.Errorf("the volume of node %s lacks\n%s", id, want)
		}
	}
}

func TestNetworkChangeAsksForTheVolume(t *testing.T) {
	s := staticSpec()
	b := render(t, s, Options{})
	s.DNS = []string{"10.0.0.54"}
	change, err := Update(b, s, Options{Now: testTime})
	if !strings.Contains(fmt.Sprint(change.Steps), "Attach each node's new appliance.iso") {
		t.Errorf("got %q, %v", change.Steps, err)
	}
}

// Released versions accepted a gateway outside the subnet, and such a cluster works within that subnet.
func TestOnlyNewConflictsBlockABundle(t *testing.T) {
	s := staticSpec()
	s.Nodes[0].Gateway = "10.0.0.99"
	b := render(t, s, Options{})
	spoil := func(name string) {
		b.lookup(name).Data = bytes.ReplaceAll(b.File(name), []byte("10.0.0.99"), []byte("10.9.9.9"))
	}

	spoil(SpecFile)
	_, err := Renew(b, Options{Now: testTime})
	faults := verify(t, writeBundle(t, b), testTime).Faults
	if strings.Count(fmt.Sprint(err, faults), "outside the subnet") != 2 {
		t.Errorf("a new conflict: got %v and %v", err, faults)
	}

	spoil(manifestFile)
	change, err := Renew(b, Options{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(fmt.Sprint(change.Bundle.Notes), "outside the subnet") {
		t.Errorf("an old conflict: got the notes %v", change.Bundle.Notes)
	}
}

func TestAReplacementKeepsItsSubnetsNetworkSettings(t *testing.T) {
	s := staticSpec()
	s.Nodes[1].Gateway, s.Nodes[1].DNS, s.Nodes[1].Address = "10.1.0.1", []string{"10.1.0.53"}, "10.1.0.2/24"
	b := render(t, s, Options{})
	for address, n := range map[string]Node{
		"10.1.0.2/24": {ID: "d"},
		"10.1.0.4/24": {ID: "d", Hosts: []string{"d"}, Address: "10.1.0.4/24"},
	} {
		change, err := ReplaceNode(b, "b", n, Options{Now: testTime})
		if err != nil {
			t.Fatal(err)
		}
		got := string(change.Bundle.File("nodes/d/appliance.network"))
		if !strings.Contains(got, address+"\nGateway=10.1.0.1\nDNS=10.1.0.53\n") {
			t.Errorf("%s: got\n%s", address, got)
		}
	}
}

func TestSearchDomainsAloneKeepTheDNSServersFromDHCP(t *testing.T) {
	s := specOf("a", TargetAppliance)
	s.SearchDomains = []string{"corp.local"}
	got := string(render(t, s, Options{}).File("nodes/a/appliance.network"))
	if !strings.Contains(got, "DHCP=yes\nDomains=corp.local\n") || strings.Contains(got, "UseDNS") {
		t.Errorf("got\n%s", got)
	}
}
