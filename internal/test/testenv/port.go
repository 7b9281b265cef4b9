package testenv

import (
	"fmt"
	"math/rand/v2"
	"net"
	"testing"
)

// Linux gives these ports neither to outgoing connections nor to listeners on port 0.
const lowestPort, highestPort = 61000, 65535

// FreeAddr returns the loopback address of a FreePort.
func FreeAddr(t testing.TB) string { return loopback(FreePort(t)) }

// FreePort returns a TCP port that stays reserved until the test ends, also while its server is down or not yet up.
// The UDP port with the same number is the reservation, so it holds against the tests in other processes.
func FreePort(t testing.TB) int {
	t.Helper()
	for range highestPort - lowestPort {
		port := lowestPort + rand.IntN(highestPort-lowestPort)
		reservation, err := net.ListenPacket("udp", loopback(port))
		if err != nil {
			continue
		}
		t.Cleanup(func() { reservation.Close() })

		listener, err := net.Listen("tcp", loopback(port))
		if err == nil {
			listener.Close()
			return port
		}
	}
	t.Fatal("no free port")
	return 0
}

func loopback(port int) string { return fmt.Sprint("127.0.0.1:", port) }
