//go:build appliance

package appliance_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// address returns an address in the machines' subnet. The host 1 is the gateway.
func (s *story) address(host int) string { return fmt.Sprintf("10.0.%d.%d", s.network, host) }

// server returns the address of the company's server 1 or 2. The machines reach it only through the gateway.
func (s *story) server(number int) string { return fmt.Sprintf("10.1.%d.%d", s.network, number) }

func (s *story) bridge() string { return fmt.Sprint("bridge", s.network) }

// startNetwork creates the company's network. Server 1 serves DNS, and syslog over UDP. Both servers tell the time.
// The DNS server knows only full names, so a short name resolves only through a search domain.
func (s *story) startNetwork(dnsmasqOptions ...string) {
	s.must(fmt.Sprintf(`ip link add %[1]s address 52:54:00:00:00:01 type bridge; ip link set %[1]s up
		ip address add %s/24 dev %[1]s; ip address add %[3]s dev %[1]s; ip address add %[4]s dev %[1]s`,
		s.bridge(), s.address(1), s.server(1), s.server(2)))
	s.connectDesktop()
	options := append([]string{
		"--no-daemon --log-queries --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --leasefile-ro",
		"--bind-interfaces --except-interface=lo --interface=" + s.bridge(),
		"--host-record=time.corp.local,logs.corp.local,time.corp.example," + s.server(1),
		"--host-record=locks-b.corp.local," + s.address(12),
		"--host-record=locks-c.corp.local," + s.address(13),
	}, dnsmasqOptions...)
	s.background("dnsmasq", "exec dnsmasq "+strings.Join(options, " "))
	serveUDP(s.whole, s.server(1)+":123", tellTime)
	serveUDP(s.whole, s.server(2)+":123", tellTime)
	file, err := os.Create(filepath.Join(s.results, "syslog.log"))
	s.noError(err)
	s.whole.Cleanup(func() { file.Close() })
	serveUDP(s.whole, s.server(1)+":514", func(line []byte) []byte {
		fmt.Fprintln(io.MultiWriter(&s.syslog, file), strings.TrimSpace(string(line)))
		return nil
	})
}

// connectDesktop gives the browser a network namespace of its own. Chromium aborts its requests whenever a network interface
// changes, as one does when another story starts a machine.
func (s *story) connectDesktop() {
	s.desktop = s.background("desktop", "exec unshare --net sh -c 'touch desktop; exec sleep infinity'").Process.Pid
	s.await("test -e desktop")
	s.must(fmt.Sprintf(`ip link add %[1]sdesk type veth peer name eth0 netns %[2]d; ip link set %[1]sdesk master %[1]s up
		nsenter --net --target %[2]d sh -ec 'ip link set lo up; ip address add %[3]s/24 dev eth0; ip link set eth0 up'`,
		s.bridge(), s.desktop, s.address(2)))
}

// withDHCP returns the options for a DHCP server that gives the only machine the admin's host address.
func (s *story) withDHCP() string {
	return fmt.Sprintf("--no-ping --dhcp-range=%[1]s,%[1]s --domain=corp.local --dhcp-option=option:dns-server,%s", s.host, s.server(1))
}

// checkPorts checks which ports are open, of those that Ticketing or a Debian system might listen on.
func (s *story) checkPorts(want ...int) {
	s.t.Helper()
	const dropped = 3 * time.Second // the firewall doesn't answer
	var open []int
	for _, port := range []int{22, 5225, 5226, 5227, 5280, 5355} {
		conn, err := net.DialTimeout("tcp", net.JoinHostPort(s.host, fmt.Sprint(port)), dropped)
		if err == nil {
			conn.Close()
			open = append(open, port)
		}
	}
	if !slices.Equal(open, want) {
		s.t.Errorf("the open ports are %v, want %v", open, want)
	}
}

// transcript collects text from several goroutines.
type transcript struct {
	mu  sync.Mutex
	all strings.Builder
}

func (t *transcript) Write(data []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.all.Write(data)
}

func (t *transcript) text() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.all.String()
}

// serveUDP answers datagrams until the test ends.
func serveUDP(t *testing.T, address string, answer func([]byte) []byte) {
	conn, err := net.ListenPacket("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	go func() {
		data := make([]byte, 64<<10)
		for n, from, err := conn.ReadFrom(data); err == nil; n, from, err = conn.ReadFrom(data) {
			if reply := answer(data[:n]); reply != nil {
				conn.WriteTo(reply, from)
			}
		}
	}()
}

// tellTime answers an NTP request as a server of stratum 1.
func tellTime(request []byte) []byte {
	const from1900To1970 = 2208988800
	reply, now := make([]byte, 48), time.Now()
	reply[0], reply[1] = 4<<3|4, 1
	copy(reply[24:], request[40:48])
	for _, at := range []int{16, 32, 40} {
		binary.BigEndian.PutUint64(reply[at:], uint64(now.Unix()+from1900To1970)<<32|uint64(now.Nanosecond())<<32/1e9)
	}
	return reply
}

// collectTCP copies what all connections send, until the test ends.
func collectTCP(t *testing.T, address string, to io.Writer) {
	ln, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	go func() {
		for conn, err := ln.Accept(); err == nil; conn, err = ln.Accept() {
			t.Cleanup(func() { conn.Close() })
			go io.Copy(to, conn)
		}
	}()
}
