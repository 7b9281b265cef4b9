package appliance

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/input"
	"github.com/ticketing-io/ticketing/internal/volume"
)

// fixed are settings that an upload can't change if that needs a restart. A wrong value would show only
// then, as a node that is unreachable or has forgotten its locks.
var fixed = []string{
	"data_dir", "cluster.data_dir", "admin.audit_file", "listen", "admin.listen", "cluster.listen", "cluster.members",
	"tls.cert", "admin.cert", "cluster.cert", "admin.credentials_file",
}

func needsBoot(what string) error {
	return fmt.Errorf("an upload cannot change %s: attach appliance.iso to the machine and restart it", what)
}

// validate returns an error unless the directory next, which was made from a volume, can replace dir.
func validate(dir, next string, v volume.Volume, now time.Time) error {
	// The old files may be invalid by now, for example with an expired certificate.
	old, _, _ := config.Load(config.Sources{File: filepath.Join(dir, configFile)})
	if !old.Clustered() {
		return needsBoot("a single server into a node of a cluster")
	}
	cfg, _, err := config.Load(config.Sources{File: filepath.Join(next, configFile)})
	// checkPaths comes first, because other errors could describe files that only root may read.
	if err := cmp.Or(checkPaths(&cfg, next), err); err != nil {
		return err
	}
	if cfg.Cluster.NodeID != old.Cluster.NodeID {
		return fmt.Errorf("the file is for node %s, but this is node %s", cfg.Cluster.NodeID, old.Cluster.NodeID)
	}
	for _, name := range config.NeedRestart(old, cfg) {
		if slices.Contains(fixed, name) {
			return needsBoot(name)
		}
	}
	for name, installed := range map[string]string{volume.NetworkFile: path(networkFile), envFile: filepath.Join(dir, envFile)} {
		if data, _ := os.ReadFile(installed); !bytes.Equal(data, v.Files[name]) { // most nodes have neither
			return needsBoot(name)
		}
	}
	_, _, err = volume.ParseServices(v.Files[volume.ServicesFile])
	return cmp.Or(err, checkCertificates(&old, &cfg, now), checkAdmins(cfg.Admin.CredentialsFile))
}

// checkPaths returns an error if the server would read a file outside of a directory.
func checkPaths(cfg *config.Config, dir string) error {
	values := cfg.Settings()
	for i, k := range config.Keys() {
		if name := values[i].Value; k.Value == "FILE" && k.Reload && name != "" && !strings.HasPrefix(filepath.Clean(name), dir+"/") {
			return fmt.Errorf("%s must be the relative path of a file in the node's directory", k.Name)
		}
	}
	return nil
}

// checkAdmins returns an error unless somebody can still manage the appliance with a file of credentials.
func checkAdmins(file string) error {
	credentials, err := access.ReadFile(file)
	if err == nil && !slices.ContainsFunc(credentials, func(c access.Credential) bool { return c.Role == access.Admin }) {
		err = errors.New("no credential has the role admin: add one to cluster.toml")
	}
	return err
}

// checkCertificates returns an error if new certificates would cut the node off. Its old files stand in for
// those of the nodes that are configured after it.
func checkCertificates(old, cfg *config.Config, now time.Time) error {
	for _, file := range []string{cfg.Cluster.Cert, cfg.Admin.Cert, cfg.TLS.Cert} {
		if c := certificates(file); c != nil && (now.Before(c[0].NotBefore) || now.After(c[0].NotAfter)) {
			return fmt.Errorf("%s is valid from %s to %s, but the appliance's time is %s: renew it, or correct the clock",
				file, c[0].NotBefore.Format(time.RFC3339), c[0].NotAfter.Format(time.RFC3339), now.UTC().Format(time.RFC3339))
		}
	}
	if !signedBy(cfg.Cluster.Cert, old.Cluster.CA) || !signedBy(old.Cluster.Cert, cfg.Cluster.CA) {
		return errors.New("the node would lose contact with its cluster: the file is from another bundle, or skips a step of rotate-ca")
	}
	return nil
}

// signedBy reports whether one of the CAs in a file has signed a chain.
func signedBy(chain, cas string) bool {
	for _, ca := range certificates(cas) {
		if slices.ContainsFunc(certificates(chain), func(c *x509.Certificate) bool { return c.CheckSignatureFrom(ca) == nil }) {
			return true
		}
	}
	return false
}

// certificates returns the certificates in a file. config.Load has reported its errors.
func certificates(file string) (list []*x509.Certificate) {
	data, _ := input.ReadPEM(file)
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			list = append(list, c)
		}
	}
	return list
}
