package repaircmd

import (
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }
