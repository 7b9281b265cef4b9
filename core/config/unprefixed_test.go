package config

import (
	"errors"
	"strings"
	"testing"
)

func TestUnprefixedVariablesAreRefusedWithoutTheirTwin(t *testing.T) {
	const value = "0123456789abcdef0123"
	for _, a := range Unprefixed {
		c, _, err := Load(Sources{Env: env(a.Old, value, a.New, "")})
		faults, _ := errors.AsType[Faults](err)
		if len(faults) != 1 || faults[0].Source != "environment "+a.Old ||
			!strings.Contains(faults[0].Text, a.New+",") {
			t.Fatalf("%s: got %v", a.Old, err)
		}
		if c.Hash() != bareHash() || strings.Contains(err.Error(), value) {
			t.Errorf("%s: the value is used or shown: %v", a.Old, err)
		}
		if notes := UnprefixedVariables(env(a.Old, value, a.New, "x")); notes != nil {
			t.Errorf("%s with its twin: got %v", a.Old, notes)
		}
	}
}

func TestRefusedClientTokensBringNoAdviceToOpenTheServer(t *testing.T) {
	for _, name := range []string{"CLIENT_TOKENS", "CLIENT_TOKENS_FILE"} {
		_, _, err := Load(Sources{Env: env(name, "x", "TICKETING_LISTEN", ":5225")})
		if err == nil || strings.Contains(err.Error(), "insecure") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestVariablesOfOtherProgramsAreIgnored(t *testing.T) {
	c, warnings, err := Load(Sources{Env: env(
		"LOG_LEVEL", "debug", "LOG_FORMAT", "json", "INSECURE", "1", "LISTEN", "",
		// Kubernetes sets these for services named "cluster", "admin" and "tls", and Docker for links.
		"CLUSTER_SERVICE_HOST", "10.0.0.1", "CLUSTER_PORT", "tcp://10.0.0.1:1", "ADMIN_PORT_80_TCP_ADDR", "10.0.0.1",
		"TLS_SERVICE_PORT", "443", "CLUSTER_NAME", "/web/cluster", "ADMIN_ENV_LISTEN", ":80",
		// systemd sets these for socket activation.
		"LISTEN_FDS", "1", "LISTEN_PID", "1",
	)})
	if err != nil || warnings != nil || c.Hash() != bareHash() {
		t.Errorf("got %+v, warnings %v, error %v", c, warnings, err)
	}
}

// bareHash returns the hash of a server without any setting.
func bareHash() string {
	c, _, _ := Load(Sources{})
	return c.Hash()
}
