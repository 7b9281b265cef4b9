package machine

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Status is what the screen shows. Empty fields are left out.
type Status struct {
	Version      string
	Name         string // of the node
	Addresses    []string
	Role         string
	Health       string
	Problems     []string
	AdminPort    string
	Fingerprint  string // of the console's certificate
	Code         string // one-time code to sign in to the console
	Built        time.Time
	Trial        bool // see IsTrial
	TypedAddress bool // see HasTypedAddress
}

// Text returns the screen's content.
func (s *Status) Text() string {
	var b strings.Builder
	line := func(name, value string) {
		if value != "" {
			fmt.Fprintf(&b, "  %-12s %s\n", name, value)
		}
	}
	fmt.Fprintf(&b, "\n  Ticketing %s\n\n", s.Version)
	line("Name", s.Name)
	if !s.Built.IsZero() {
		line("Built", s.Built.UTC().Format("2006-01-02 15:04 MST"))
	}
	line("Addresses", s.addressText())
	line("Role", s.Role)
	line("Health", s.Health)
	for text := range strings.Lines(strings.Join(s.Problems, "\n")) {
		line("", strings.TrimSpace(text))
	}
	if len(s.Addresses) > 0 {
		b.WriteString("\n")
		line("Console", "https://"+net.JoinHostPort(s.Addresses[0], s.AdminPort)+"/")
		line("Certificate", s.Fingerprint)
		line("Sign in", s.Code)
	}
	return b.String() + "\n" + s.advice() + "\n"
}

func (s *Status) addressText() string {
	switch {
	case len(s.Addresses) > 0:
		return strings.Join(s.Addresses, ", ")
	case s.Trial:
		return "none: check the network card and DHCP, or set an address below"
	}
	return "none: check the network card and DHCP, or the ISO file's address"
}

// advice returns the next step, and the commands that a user can type. Those that delete something never end a line,
// because a serial console that echoes the screen and drops some bytes would then type them.
func (s *Status) advice() string {
	var lines []string
	if s.Trial {
		lines = append(lines,
			"This is a trial without encryption. Sign in to get its client token.",
			"For production, create an ISO file on the Deploy page.",
			"",
			"To set a static address, type: "+addressUsage,
			"                  for example: "+addressExample)
	}
	if s.TypedAddress {
		lines = append(lines, `Type "`+dhcpCommand+`" to remove the address that was set here.`)
	}
	lines = append(lines, `Type "`+resetCommand+`" to delete all locks and settings of this machine.`)
	return "  " + strings.Join(lines, "\n  ") + "\n"
}

// Addresses returns the addresses under which other machines can reach this one, IPv4 first.
func Addresses() ([]string, error) {
	all, err := net.InterfaceAddrs()
	if err != nil {
		return nil, err
	}
	var v4, v6 []string
	for _, a := range all {
		switch n, ok := a.(*net.IPNet); {
		case !ok || !n.IP.IsGlobalUnicast():
		case n.IP.To4() != nil:
			v4 = append(v4, n.IP.String())
		default:
			v6 = append(v6, n.IP.String())
		}
	}
	return append(v4, v6...), nil
}

// ConsoleCertificate returns the file whose certificate a browser gets at the URL on the screen.
func ConsoleCertificate(cfg *config.Config, addresses []string) string {
	choice, _ := nodeconfig.ConsoleCertificates(cfg, !IsTrial()) // nil after an error, which the server reports
	if choice != nil && len(addresses) > 0 && choice.UsesOwn("", addresses[0]) {
		return cfg.TLS.Cert
	}
	return cfg.Admin.Cert
}

// Fingerprint returns the SHA-256 fingerprint of the first certificate in a PEM file, as browsers show it.
func Fingerprint(file string) (string, error) {
	data, err := input.ReadPEM(file)
	if err != nil {
		return "", err
	}
	series, err := certs.Parse(data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	sum := sha256.Sum256(series.At(certs.Now()).Raw)
	return "SHA-256 " + strings.ReplaceAll(fmt.Sprintf("% X", sum[:]), " ", ":"), nil
}

const (
	refresh = 5 * time.Second
	clear   = "\x1b[H\x1b[2J"
)

// Show writes the status to all screens whenever it has changed, until the context ends. It skips screens that
// fail, because a machine may have no serial port.
func Show(ctx context.Context, screens []io.Writer, status func() Status) {
	for last := ""; ; {
		now := status()
		if text := now.Text(); text != last {
			last = text
			screens = slices.DeleteFunc(screens, func(w io.Writer) bool {
				_, err := io.WriteString(w, clear+strings.ReplaceAll(text, "\n", "\r\n"))
				return err != nil
			})
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(refresh):
		}
	}
}
