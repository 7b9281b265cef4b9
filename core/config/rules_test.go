package config

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
)

// validate applies all rules to a configuration that was not loaded.
func validate(c Config) error {
	k := checker{Config: &c}
	k.loadTokens()
	k.check()
	return k.err()
}

// Without client tokens, the server listens only on loopback unless insecure is set.
func TestSafeByDefault(t *testing.T) {
	token := NewToken("", []byte("0123456789abcdef"))
	for _, test := range []struct {
		listen   string
		tokens   []Token
		insecure bool
		ok       bool
	}{
		{"127.0.0.1:1", nil, false, true},
		{"localhost:1", nil, false, true},
		{":1", nil, false, false},
		{"10.0.0.1:1", nil, false, false},
		{"a.example:1", nil, false, false},
		{":1", nil, true, true},
		{":1", []Token{token}, false, true},
	} {
		c := Default()
		c.Listen, c.ClientTokens, c.Insecure = test.listen, test.tokens, test.insecure
		if err := validate(c); (err == nil) != test.ok {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

func TestLimits(t *testing.T) {
	tokens := make([]Token, MaxTokens+1)
	for i := range tokens {
		tokens[i] = NewToken("", fmt.Appendf(nil, "0123456789abcdef%d", i))
	}
	members := make([]Member, maxMembers+1)
	for i := range members {
		members[i] = Member{ID: fmt.Sprint("n", i), Raft: fmt.Sprint("h:", 2*i+1), Client: fmt.Sprint("h:", 2*i+2)}
	}
	for name, test := range map[string]struct {
		with func(c *Config, extra int)
		keys int // faults at the limit
	}{
		"tokens": {func(c *Config, extra int) { c.ClientTokens = tokens[:MaxTokens+extra] }, 0},
		"a token": {func(c *Config, extra int) {
			c.ClientTokens = []Token{NewToken("", bytes.Repeat([]byte{'x'}, maxTokenLen+extra))}
		}, 0},
		"members": {func(c *Config, extra int) {
			c.Cluster.NodeID, c.Cluster.DataDir, c.Cluster.Members = "n0", "d", members[:maxMembers+extra]
		}, 0},
		"hosts": {func(c *Config, extra int) {
			c.Admin.AllowedHosts = strings.Split(strings.Repeat("a ", maxAllowedHosts-1+extra)+"a", " ")
		}, 0},
	} {
		for extra := range 2 {
			c := Default()
			test.with(&c, extra)
			var faults Faults
			errors.As(validate(c), &faults)
			if len(faults) != test.keys+extra {
				t.Errorf("%s, %d above the limit: %v", name, extra, faults)
			}
		}
	}
}

// Clients need TLS 1.2, and a certificate if tls.client_ca is set.
func TestListenerTLS(t *testing.T) {
	copyTestdata(t)
	c := Default()
	if conf, err := c.ListenerTLS(); conf != nil || err != nil {
		t.Error("TLS without files", conf, err)
	}
	c.TLS = TLS{Cert: "server.pem", Key: "server.key", ClientCA: "ca.pem"}
	server, err := c.ListenerTLS()
	if err != nil {
		t.Fatal(err)
	}
	mine, err := tls.LoadX509KeyPair("ca.pem", "ca.key")
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		name   string
		client *tls.Config
		ok     bool
	}{
		{"with a certificate", &tls.Config{Certificates: []tls.Certificate{mine}}, true},
		{"without a certificate", &tls.Config{}, false},
		{"too old", &tls.Config{Certificates: []tls.Certificate{mine}, MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11}, false},
	} {
		near, far := net.Pipe()
		test.client.InsecureSkipVerify = true
		done := make(chan error, 1)
		go func() {
			conn := tls.Server(far, server)
			done <- conn.Handshake()
			far.Close()
		}()
		conn := tls.Client(near, test.client)
		clientErr := conn.Handshake()
		near.Close()
		if serverErr := <-done; (serverErr == nil) != test.ok {
			t.Errorf("%s: server %v, client %v", test.name, serverErr, clientErr)
		}
	}
	c.TLS.Key = "other.key"
	var faults Faults
	if _, err := c.ListenerTLS(); !errors.As(err, &faults) || faults[0].Key != "tls.cert" {
		t.Error("accepted the private key of another certificate", err)
	}
}

func TestMemberValidate(t *testing.T) {
	good := Member{ID: "d", Raft: "d.example:5226", Client: "d.example:5225"}
	if err := good.Validate(); err != nil {
		t.Error(err)
	}
	err := Member{ID: "d d", Raft: ":5226", Client: "d.example", Admin: "d.example:0"}.Validate()
	if err == nil || len(strings.Split(err.Error(), "\n")) != 4 {
		t.Errorf("got %v", err)
	}
}
