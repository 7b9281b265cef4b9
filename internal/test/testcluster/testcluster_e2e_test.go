//go:build e2e && unix

package testcluster

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestClusterOutlivesItsLeaders(t *testing.T) {
	t.Parallel()
	c := Start(t, Options{TLS: true, ClientCertificates: true})
	first := c.Leader()
	first.Freeze()
	second := c.Leader()
	if second == first {
		t.Fatal("the frozen node still leads")
	}
	first.Thaw()
	second.Kill()
	if c.Leader() == second {
		t.Fatal("the killed node still leads")
	}
	second.Start()
	testenv.Run(t, "", c.Env(), c.Program, "acquire", "k", "--wait=1m", "--cert", c.CertFile, "--key", c.KeyFile)
	testenv.Run(t, "", nil, c.Program, "jobs", "--admin", c.Leader().AdminURL, "--credential-file", c.AdminTokenFile, "--ca", c.CAFile)
}
