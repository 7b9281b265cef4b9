package rawsocket

import (
	"fmt"
	"strings"
	"testing"
)

func faultyReader() { panic("a fault") }

func TestPanicOfAReaderNamesItsPlace(t *testing.T) {
	defer func() {
		report := fmt.Sprint(recover())
		if !strings.Contains(report, "a fault") || !strings.Contains(report, "faultyReader") {
			t.Errorf("the panic lacks its value or its function:\n%s", report)
		}
	}()
	s := newPolled(nil, -1, nil, nil)
	s.setReader(faultyReader)
	s.run(true)
}
