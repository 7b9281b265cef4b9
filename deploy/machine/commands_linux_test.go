package machine

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// newTrial makes a directory the root of an unconfigured appliance, whose programs only record their arguments in /calls.
func newTrial(t *testing.T) {
	t.Setenv("DESTDIR", t.TempDir())
	t.Setenv("PATH", path("/bin"))
	for _, name := range []string{"/bin/networkctl", "/bin/systemctl", configDir + "/console.pem", "/etc/systemd/network/x", "/var/x"} {
		os.MkdirAll(filepath.Dir(path(name)), 0o700)
		if err := os.WriteFile(path(name), []byte("#!/bin/sh\necho $1 >> \"$DESTDIR/calls\"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
}

type fakeDevice struct {
	io.ReadCloser
	io.Writer
}

// typeKeys checks that the screen shows a text after some keys and a new status.
func typeKeys(t *testing.T, keys, want string) {
	t.Helper()
	var screen bytes.Buffer
	terminal := &Terminal{device: fakeDevice{io.NopCloser(strings.NewReader(keys)), &screen}}
	terminal.Serve(t.Context())
	screen.Reset()
	io.WriteString(terminal, "status")
	if !strings.Contains(screen.String(), want) {
		t.Errorf("after %q: got %q, want %q", keys, screen.String(), want)
	}
}

func wantFile(t *testing.T, name, want string) {
	t.Helper()
	if got, _ := os.ReadFile(path(name)); string(got) != want {
		t.Errorf("%s: got %q, want %q", name, got, want)
	}
}

func TestATrialTakesAnAddress(t *testing.T) {
	newTrial(t)
	typeKeys(t, " address  10.0.0.5/24 10.0.0.1 10.0.0.2 10.0.0.3\r\n", "The address is now 10.0.0.5/24.")
	for args, want := range map[string]string{
		"": addressExample, "10.0.0.6": "prefix length", "10.0.0.6/24 10.0.1.1": "outside the subnet", "10.0.0.6/24 10.0.0.1 x": "name server",
	} {
		typeKeys(t, "address "+args+"\n", want)
	}
	wantFile(t, typedNetworkFile, "[Match]\nType=ether\n\n[Network]\nAddress=10.0.0.5/24\nGateway=10.0.0.1\nDNS=10.0.0.2\nDNS=10.0.0.3\n")
	wantFile(t, "/calls", "reload\n")
	if info, err := os.Stat(path(typedNetworkFile)); err != nil || info.Mode() != 0o644 {
		t.Errorf("systemd-networkd can't read the file: %v, %v", info, err)
	}
	os.Remove(path("/bin/networkctl"))
	typeKeys(t, "address dhcp\n", "Restart the machine")
	wantFile(t, typedNetworkFile, "")
}

func TestAConfiguredApplianceCanOnlyDropATypedAddress(t *testing.T) {
	newTrial(t)
	typeKeys(t, "address 10.0.0.5/24\n", "is now")
	os.Remove(path(configDir + "/console.pem"))
	typeKeys(t, "address 10.0.0.6/24\n", "from its ISO file")
	typeKeys(t, "address dhcp\n", "now uses DHCP")
	typeKeys(t, "address dhcp\n", "from its ISO file")
}

func TestOnlyTheWholeCommandResets(t *testing.T) {
	newTrial(t)
	typeKeys(t, "\n \nfactory\nreset\nfactory reset now\nfactory reset\x03\n"+(&Status{}).Text(), "Unknown command.")
	wantFile(t, "/calls", "")
	typeKeys(t, "hello\nfactory reset\n", "restarting")
	wantFile(t, "/calls", "reboot\n")
	if _, err := os.Stat(path(resetFile)); err != nil {
		t.Error(err)
	}
}

func TestACutEchoOfTheScreenDeletesNothing(t *testing.T) {
	newTrial(t)
	putFile(t, typedNetworkFile, "typed")
	os.Remove(path(configDir + "/console.pem"))
	for line := range strings.Lines((&Status{TypedAddress: true}).Text()) {
		for lost := range line {
			execute(t.Context(), line[lost:])
		}
	}
	wantFile(t, "/calls", "")
}

func TestAHalfTypedCommandOutlastsANewStatus(t *testing.T) {
	typeKeys(t, "\bwrong\x15addx\x7fress\x1b 10.", "status"+prompt+"address 10.")
	typeKeys(t, strings.Repeat("x", 2*maxLine)+"\by", prompt+strings.Repeat("x", maxLine-1)+"y")
}

// Each argument gives exactly one line of the file.
func FuzzParseNetwork(f *testing.F) {
	f.Add("10.0.0.5/24 10.0.0.1 10.0.0.2")
	f.Add(`fd00::5/64 fe80::1%a\`)
	f.Fuzz(func(t *testing.T, line string) {
		args := strings.Fields(line)
		network, err := parseNetwork(args)
		if err != nil {
			return
		}
		_, settings, _ := strings.Cut(network.Text(), "[Network]\n")
		if strings.Count(settings, "\n") != len(args) || strings.Contains(settings, `\`) {
			t.Errorf("%q gives %q", line, settings)
		}
	})
}
