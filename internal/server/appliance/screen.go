package appliance

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Status is what the screen shows. Empty fields are left out.
type Status struct {
	Version     string
	Name        string // of the node
	Addresses   []string
	Role        string
	Health      string
	Problems    []string
	AdminPort   string
	Fingerprint string // of the console's certificate
	Code        string // one-time code to sign in to the console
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
	if len(s.Addresses) == 0 {
		line("Addresses", "none: check the network card of this machine and the DHCP server")
	} else {
		line("Addresses", strings.Join(s.Addresses, ", "))
	}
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
	fmt.Fprintf(&b, "\n  To delete all locks and settings of this machine, type: %s\n\n", resetCommand)
	return b.String()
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
