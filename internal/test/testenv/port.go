package testenv

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"testing"
)

// Linux gives these ports neither to outgoing connections nor to listeners on port 0.
const lowestPort, highestPort = 61000, 65535

// FreeAddr returns the loopback address of a FreePort.
func FreeAddr(t testing.TB) string { return loopback(FreePort(t)) }

// FreePort returns a TCP port that stays reserved until the test ends, also while its server is down or not yet up.
// For a program that derives further ports from it, those at the given offsets are reserved too.
func FreePort(t testing.TB, offsets ...int) int {
	t.Helper()
	offsets = append([]int{0}, offsets...)
	for range highestPort - lowestPort {
		port := lowestPort + rand.IntN(highestPort-lowestPort-slices.Max(offsets))
		var reservations []io.Closer
		release := func() {
			for _, reservation := range reservations {
				reservation.Close()
			}
		}
		for _, offset := range offsets {
			reservation, err := reserve(port + offset)
			if err != nil {
				break
			}
			reservations = append(reservations, reservation)
		}
		if len(reservations) == len(offsets) {
			t.Cleanup(release)
			return port
		}
		release()
	}
	t.Fatal("no free port")
	return 0
}

// reserve takes a TCP port that nobody listens on. The UDP port with the same number is the reservation, so it holds
// against the tests in other processes.
func reserve(port int) (io.Closer, error) {
	reservation, err := net.ListenPacket("udp", loopback(port))
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", loopback(port))
	if err != nil {
		reservation.Close()
		return nil, err
	}
	listener.Close()
	return reservation, nil
}

func loopback(port int) string { return fmt.Sprint("127.0.0.1:", port) }
