//go:build appliance

package appliance_test

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// processor claims to be an early Atom. That has no speculative execution, so Linux skips mitigations that are slow to emulate.
const processor = "qemu64,+rdrand,-svm,vendor=GenuineIntel,family=6,model=28"

// machine is a virtual machine. Its files in the admin's directory begin with its name.
type machine struct {
	s       *story
	name    string
	devices string    // see hardware
	qemu    *exec.Cmd // nil while it is off
	earlier int       // how much it wrote to the serial port before it was last switched on
}

// newMachine returns a machine with an enlarged disk on the story's network. It is not running yet.
func (s *story) newMachine(name string, h hardware) *machine {
	s.t.Helper()
	port := s.bridge() + name
	s.must(fmt.Sprintf("ip tuntap add dev %[1]s mode tap; ip link set %[1]s master %s up", port, s.bridge()))
	s.must(fmt.Sprintf("qemu-img create -q -f qcow2 -F %s -b %s %s.disk 16G", h.format, h.image, name))
	s.must("cp /usr/share/OVMF/OVMF_VARS_4M.fd " + name + ".vars")
	card := fmt.Sprintf(" -netdev tap,id=net,ifname=%s,script=no,downscript=no -device %s,netdev=net,romfile=,mac=52:54:00:12:34:%02x",
		port, h.card, len(s.machines))
	m := &machine{s: s, name: name, devices: h.devices + card}
	s.machines = append(s.machines, m)
	return m
}

// start switches the machine on. Its serial port, if it has one, writes to its log.
//
// Each boot gets a new qemu process. Otherwise the firmware can take many minutes to overwrite the code that qemu has translated.
func (m *machine) start() {
	m.s.t.Helper()
	m.earlier += len(m.serial())
	m.qemu = m.s.background(m.name, fmt.Sprintf(`name=%s; while qemu-system-x86_64 -no-reboot -accel tcg -cpu %s -machine q35,smm=off \
		-nodefaults -vga std -display none -qmp unix:$name.monitor,server=on,wait=off \
		-drive if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.fd -drive if=pflash,format=raw,file=$name.vars \
		-drive if=none,id=disk,file=$name.disk -drive if=none,id=cd,media=cdrom,file=$(readlink $name.iso) %s
		do :; done`, m.name, processor, m.devices))
	m.s.must(fmt.Sprintf("sleep 2; cat %q; test -S %s.monitor", m.log(), m.name)) // qemu rejects wrong options at once
}

// pullPower stops the machine at once.
func (m *machine) pullPower() {
	m.qemu.Cancel()
	m.qemu.Wait()
	time.Sleep(3 * time.Second) // qemu outlives its shell for a moment, and still has the disk and the network port
	m.qemu = nil
}

// attach puts the machine's ISO file from a bundle into its CD drive, from the next boot on.
func (m *machine) attach(bundle string) {
	m.s.t.Helper()
	m.s.must(fmt.Sprintf("ln -sf %s/nodes/%[2]s/appliance.iso %[2]s.iso", bundle, m.name))
}

func (m *machine) log() string { return filepath.Join(m.s.results, m.name+".log") }

// serial returns what the machine has written to its serial port since it was switched on.
func (m *machine) serial() string {
	data, _ := os.ReadFile(m.log()) // missing before the first start
	return string(data[m.earlier:])
}

// screen returns what a terminal on the serial port shows now.
func (m *machine) screen() string {
	frames := strings.Split(m.serial(), "\x1b[2J")
	return frames[len(frames)-1]
}

// awaitScreen waits until the screen shows a text.
func (m *machine) awaitScreen(text string) {
	m.s.t.Helper()
	m.s.awaitText(m.screen, text)
}

// code returns the sign-in code on the screen.
func (m *machine) code() (code string) {
	m.s.t.Helper()
	const label = "with the code "
	pattern := regexp.MustCompile(label + `\w{4}-\w{4}`)
	m.s.awaitText(func() string {
		code = pattern.FindString(m.screen())
		return code
	}, label)
	return strings.TrimPrefix(code, label)
}

// typeLine types lowercase text on the machine's keyboard, and presses Enter.
func (m *machine) typeLine(text string) {
	m.s.t.Helper()
	names := map[rune]string{' ': "spc", '.': "dot", '/': "slash", '\n': "ret"}
	for _, letter := range text + "\n" {
		key, hasName := names[letter]
		if !hasName {
			key = string(letter)
		}
		m.monitor("send-key", fmt.Sprintf(`{"keys":[{"type":"qcode","data":%q}],"hold-time":1}`, key))
		time.Sleep(100 * time.Millisecond) // the keyboard's buffer is small
	}
}

// photograph saves a picture of the display, if the machine is on.
func (m *machine) photograph(title string) {
	m.s.t.Helper()
	if m.qemu != nil {
		m.monitor("screendump", fmt.Sprintf(`{"filename":%q,"format":"png"}`, m.s.picturePrefix()+title+"-"+m.name+".png"))
	}
}

// monitor sends a command to qemu, which must accept it.
func (m *machine) monitor(command, arguments string) {
	m.s.t.Helper()
	conn := m.dial("monitor")
	defer conn.Close()
	_, err := conn.call("qmp_capabilities", "{}")
	m.s.noError(err)
	_, err = conn.call(command, arguments)
	m.s.noError(err)
}

// qmp is a connection to qemu's monitor or to the guest agent, which speak the same protocol.
type qmp struct {
	net.Conn
	answers *json.Decoder
}

// dial connects to the machine's "monitor" or "agent".
func (m *machine) dial(socket string) qmp {
	m.s.t.Helper()
	conn, err := net.Dial("unix", filepath.Join(m.s.dir, m.name+"."+socket))
	m.s.noError(err)
	conn.SetDeadline(time.Now().Add(answerTime))
	return qmp{conn, json.NewDecoder(conn)}
}

// call returns the result of a command as JSON. It skips greetings and events.
func (q qmp) call(command, arguments string) (string, error) {
	fmt.Fprintf(q, `{"execute":%q,"arguments":%s}`, command, arguments)
	for {
		var answer struct{ Return, Error json.RawMessage }
		err := q.answers.Decode(&answer)
		switch {
		case err != nil:
			return "", fmt.Errorf("%s: %w", command, err)
		case answer.Error != nil:
			return "", fmt.Errorf("%s: %s", command, answer.Error)
		case answer.Return != nil:
			return string(answer.Return), nil
		}
	}
}
