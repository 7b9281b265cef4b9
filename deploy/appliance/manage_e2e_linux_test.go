//go:build appliance

package appliance_test

import (
	"encoding/binary"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// One machine starts three times: alone, with its first bundle, and with that bundle after it is out of date.
func TestManageWithoutReboot(t *testing.T) {
	m := newMachine(t, "4G")
	m.start()
	m.acquire("order-1")
	m.pullPower()

	connect(t, []*machine{m})
	m.must("ip", "address", "add", "10.0.77.2/32", "dev", "lo")
	serveUDP(t, "10.0.77.1:123", tellTime)
	serveUDP(t, "10.0.77.2:123", tellTime)
	var udp, tcp screen
	serveUDP(t, "10.0.77.1:514", func(line []byte) []byte { udp.Write(line); return nil })
	logged := func(log *screen, text string) {
		t.Helper()
		m.await("syslog to receive "+text, func() bool { return strings.Contains(log.text(), text) })
	}
	o := &operator{t, t.TempDir(), env(t, "TICKETING"), "10.0.77.11", bootTime}
	o.render("time_servers = ['10.0.77.1']\nsyslog_server = 'udp://10.0.77.1'", `address = "10.0.77.11/24"`)
	m.args = []string{"-cdrom", filepath.Join(o.dir, "first/nodes/a/appliance.iso")}
	m.start()
	o.await("as ops status | grep 'grace period'")
	o.must("! locks/clients/app/acquire.sh order-1 --try -- true")
	logged(&udp, "Contacted time server 10.0.77.1")

	// The new syslog server is down at first, and gets the messages of that time later.
	o.must("edit '/_server/s/77.1/77.2/; s/udp:/tcp:/'; configure", "applied: appliance.json")
	o.await(unpackSupport + "grep 'Linux version' support/kernel.txt; grep 'Contacted time server 10.0.77.2' support/log.txt")
	o.must("head -n 2 support/machine.txt", "clock: synchronized")
	o.await("as ops appliance download backup --reason while-syslog-is-down")
	collectTCP(t, "10.0.77.2:514", &tcp)
	o.await("locks/clients/app/acquire.sh order-1 --try -- true")
	o.rotateDuringJob(30 * time.Second)
	logged(&tcp, "while-syslog-is-down")

	m.pullPower()
	m.start()
	o.checkRotated()
	logged(&tcp, "has superseded it")
	o.await(unpackSupport + "sed -n '/has superseded it/,$p' support/log.txt | grep 'Contacted time server 10.0.77.2'")
	o.must("as ops appliance download backup")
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
