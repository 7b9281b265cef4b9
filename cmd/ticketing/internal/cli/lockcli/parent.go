package lockcli

import (
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// parentEnv is the private variable in which a run that holds a lock passes its server to the commands below it.
// It isn't one of the public variables, because those would also redirect the job's own programs and libraries.
const parentEnv = "_TICKETING_PARENT_SERVER"

// parentServer is the value of parentEnv. It names files by their absolute paths, and never has a client token.
type parentServer struct {
	ClientFile string         `json:"client_file,omitempty"`
	Addrs      []string       `json:"addrs,omitempty"`
	TokenFile  string         `json:"token_file,omitempty"`
	TLS        client.TLSMode `json:"tls,omitempty"`
	CA         string         `json:"ca,omitempty"`
	Cert       string         `json:"cert,omitempty"`
	Key        string         `json:"key,omitempty"`
}

// ForNested returns NAME=VALUE of the variable that leads nested commands to the server of these flags.
// Call it after Connect has succeeded.
func (f *Flags) ForNested(p *cli.Program) string {
	cfg, _ := f.Config(&cli.Program{Env: p.Env, Stderr: io.Discard}) // Connect has reported its errors and warnings
	value, _ := json.Marshal(parentServer{                           // strings and numbers can't fail
		ClientFile: absolute(cfg.ClientFile), Addrs: cfg.Addrs, TokenFile: absolute(cfg.TokenFile),
		TLS: cfg.TLS.Mode, CA: absolute(cfg.TLS.CAFile),
		Cert: absolute(cfg.TLS.CertFile), Key: absolute(cfg.TLS.KeyFile),
	})
	return parentEnv + "=" + string(value)
}

// absolute returns a path that stays valid if the job changes its directory.
func absolute(path string) string {
	whole, err := filepath.Abs(path)
	if path == "" || err != nil {
		return path
	}
	return whole
}

// parentOf returns the server of the enclosing run. It is zero without one.
func parentOf(p *cli.Program) (parent parentServer, err error) {
	value := p.Getenv(parentEnv)
	if value == "" {
		return parent, nil
	}
	err = safedecode.Settings.JSON([]byte(value), &parent)
	if err != nil || parent.ClientFile == "" && len(parent.Addrs) == 0 {
		return parent, fmt.Errorf("%w: %s is damaged: name the server with --client-file or --addr",
			client.ErrConfig, parentEnv)
	}
	return parent, nil
}

// parentConfig returns the configuration for the enclosing run's server. With that run's addresses, a command can have
// its own client token and TLS settings.
func (f *Flags) parentConfig(p *cli.Program) (client.Config, error) {
	parent, err := parentOf(p)
	if err != nil {
		return client.Config{}, err
	}
	if parent.ClientFile != "" {
		err := excludes("the enclosing run's client file", f.SeparateFlag())
		return client.Config{ClientFile: parent.ClientFile}, err
	}
	cfg, err := f.separateConfig(p)
	cfg.Addrs = parent.Addrs
	if cfg.Token == "" && cfg.TokenFile == "" {
		cfg.TokenFile = parent.TokenFile
	}
	if cfg.TLS.Mode == client.TLSOff {
		cfg.TLS = client.TLS{Mode: parent.TLS, CAFile: parent.CA, CertFile: parent.Cert, KeyFile: parent.Key}
	}
	return cfg, err
}
