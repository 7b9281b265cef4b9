package datadir

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"
)

const (
	// allHosts stands for a listener on all interfaces.
	allHosts = "0.0.0.0"
	// lookupTime limits the wait for the IP address of a host name.
	lookupTime = 10 * time.Second
	// maxHostLength keeps the names of files within 255 bytes.
	maxHostLength = 200
)

// hostsOf returns the IP address that a server listens on for a host, followed by the host's name if it has one. The
// name still matches when its address has changed. Both are spelled for use in file names.
func hostsOf(ctx context.Context, host string) ([]string, error) {
	if host == "" {
		return []string{allHosts}, nil
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		return []string{spell(ip)}, nil
	}

	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil, fmt.Errorf("cannot choose a directory without the IP address of the host in listen: %w", err)
	}
	chosen := max(slices.IndexFunc(ips, func(ip netip.Addr) bool { return ip.Unmap().Is4() }), 0) // as net.Listen does
	name := strings.ToLower(strings.TrimSuffix(host, "."))
	return []string{spell(ips[chosen]), name[:min(len(name), maxHostLength)]}, nil
}

// spell leaves out the zone of an IPv6 address, and its colons, which Windows forbids.
func spell(ip netip.Addr) string {
	ip = ip.Unmap().WithZone("")
	if ip.IsUnspecified() {
		return allHosts
	}
	return strings.ReplaceAll(ip.String(), ":", "_")
}

// unspell returns the IP address for a result of spell.
func unspell(host string) string { return strings.ReplaceAll(host, "_", ":") }

// overlap reports whether one client could reach listeners with both lists of hosts.
func overlap(a, b []string) bool {
	isInB := func(host string) bool { return slices.Contains(b, host) }
	return slices.Contains(a, allHosts) || isInB(allHosts) || slices.ContainsFunc(a, isInB)
}
