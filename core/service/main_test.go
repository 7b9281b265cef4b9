package service

import (
	"flag"
	"os"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/race"
)

// The model tests need more steps than rapid's default. A flag on the command line still takes
// precedence.
func TestMain(m *testing.M) {
	flag.Set("rapid.steps", "200")
	if race.IsOn() { // a model takes one step at a time, so more checks would show no further race
		flag.Set("rapid.checks", "10")
	}
	os.Exit(m.Run())
}
