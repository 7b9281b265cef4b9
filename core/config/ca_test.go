package config

import (
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestACAFileLosesNoCertificateSilently(t *testing.T) {
	server := httptest.NewTLSServer(nil) // only for its certificate
	server.Close()
	whole := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	cut := strings.TrimSuffix(whole, "-----END CERTIFICATE-----\n")
	for _, test := range []struct{ text, fault, warning string }{
		{strings.TrimSpace(whole) + whole, "", ""},
		{whole + cut, "", "block 2 lacks its last line"},
		{cut, "block 1 lacks its last line", ""},
	} {
		c := checker{Config: &Config{}}
		c.readCA("tls.client_ca", writeFile(t, "ca.pem", test.text))
		fault, warning := fmt.Sprint(c.err()), fmt.Sprint(c.warnings)
		faultFits := (c.err() == nil) == (test.fault == "") && strings.Contains(fault, test.fault)
		warningFits := (len(c.warnings) == 0) == (test.warning == "") && strings.Contains(warning, test.warning)
		if !faultFits || !warningFits {
			t.Errorf("got %s and the warnings %s, want %q and %q", fault, warning, test.fault, test.warning)
		}
	}
}
