package server

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

func TestCheckAddressFailsLikeListen(t *testing.T) {
	taken, err := Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	_, port, _ := net.SplitHostPort(taken.Addr().String())
	const foreign = "192.0.2.1:5225"
	addrs := []string{"127.0.0.1:" + port, ":" + port, "0.0.0.0:" + port, "127.0.0.1:0", foreign, "no port"}
	for _, addr := range addrs {
		got := CheckAddress(t.Context(), addr)
		listener, want := Listen(t.Context(), addr)
		if want == nil {
			listener.Close()
		}
		if (got == nil) != (want == nil) || got != nil && got.Error() != want.Error() {
			t.Errorf("%s: got %v, want %v", addr, got, want)
		}
		if errors.Is(got, syscall.EADDRINUSE) != errors.Is(want, syscall.EADDRINUSE) {
			t.Errorf("%s: got the cause %v, want %v", addr, got, want)
		}
	}
}
