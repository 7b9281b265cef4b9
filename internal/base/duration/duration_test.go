package duration

import (
	"math"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

func TestFormats(t *testing.T) {
	for _, c := range []struct{ exact, flag, measured string }{
		{"0s", "0s", "0s"},
		{"312400ns", "312.4µs", "312µs"},
		{"1.24ms", "1.24ms", "1.2ms"},
		{"480.4ms", "480.4ms", "480ms"},
		{"999.9ms", "999.9ms", "1s"},
		{"2.34s", "2.34s", "2.3s"},
		{"30s", "30s", "30s"},
		{"59.7s", "59.7s", "1m"},
		{"4m10s", "4m10s", "4m10s"},
		{"-4m10.2s", "-4m10.2s", "-4m10s"},
		{"10m0s", "10m", "10m"},
		{"1h0m30s", "1h0m30s", "1h"},
		{"5h10m0s", "5h10m", "5h10m"},
		{"26h0m0s", "26h", "26h"},
		{"48h59m0s", "48h59m", "2d"},
		{"2212h0m0s", "2212h", "92d4h"},
	} {
		d, err := time.ParseDuration(c.exact)
		if err != nil {
			t.Fatal(err)
		}
		if got := Flag(d); got != c.flag {
			t.Errorf("Flag(%s) = %s, want %s", d, got, c.flag)
		}
		if got := Measured(d); got != c.measured {
			t.Errorf("Measured(%s) = %s, want %s", d, got, c.measured)
		}
		if parsed, err := input.Duration(Flag(d)); err != nil || parsed != d {
			t.Errorf("a flag reads %s as %s, %v", Flag(d), parsed, err)
		}
	}
	if got := Measured(math.MinInt64); got != "-106751d23h" {
		t.Errorf("the least duration is %s", got)
	}
}
