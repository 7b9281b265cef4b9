// Package machine manages a machine that runs Ticketing's bootable image. It sets up the machine, handles updates and resets,
// and shows the status on the machine's screen. The image itself is built in deploy/appliance. Start reading at Setup, Machine and
// Show.
package machine

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	_ "embed"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/deploy/nodeconfig"
	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// settings is the configuration of an appliance without a bundle.
//
//go:embed ticketing.toml
var settings []byte

// validity is how long the console's own certificate is valid.
const validity = 10 * 365 * 24 * time.Hour

const (
	// tokensFile has a trial's only client token.
	tokensFile    = "tokens"
	tokensSetting = "client_tokens_file = \"" + tokensFile + "\"\n"
	tokenName     = "trial "
)

// Setup writes the configuration of a single server to a directory, unless it has one. It adds a client token
// if the configuration has none, as that of an earlier version.
func Setup(dir string, now time.Time) error {
	file := filepath.Join(dir, nodeconfig.SettingsFile)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		text, err = settings, setUpConsole(dir, now)
	}
	if err != nil || bytes.Contains(text, []byte(tokensSetting)) {
		return err
	}

	err = replaceFile(filepath.Join(dir, tokensFile), 0o640, []byte(tokenName+"tkc_"+rand.Text()+"\n"))
	if err != nil {
		return err
	}
	return replaceFile(file, 0o644, append([]byte(tokensSetting), text...)) // last: it shows that the setup is complete
}

func replaceFile(name string, mode fs.FileMode, data []byte) error {
	return durable.Replace(name, func(file *os.File) error {
		_, err := file.Write(data)
		return errors.Join(err, file.Chmod(mode))
	})
}

// TrialToken returns the client token that Setup has generated, or "" if the appliance has a bundle.
func (*Machine) TrialToken() (string, error) {
	if !IsTrial() {
		return "", nil
	}
	line, err := os.ReadFile(filepath.Join(path(configDir), tokensFile))
	return strings.TrimSpace(strings.TrimPrefix(string(line), tokenName)), err
}

// setUpConsole writes a new certificate for the console. The only credential has a token that nobody knows: users
// sign in with the code on the screen.
func setUpConsole(dir string, now time.Time) error {
	certificate, key, err := selfSigned(now)
	if err != nil {
		return fmt.Errorf("create the console's certificate: %w", err)
	}
	_, screen, err := access.NewCredential(access.ScreenName, access.Admin, time.Time{})
	if err != nil {
		return err
	}
	credentials, err := access.Format([]access.Credential{screen})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	write := func(name string, mode fs.FileMode, data []byte) error {
		return replaceFile(filepath.Join(dir, name), mode, data)
	}
	return errors.Join(
		write("console.pem", 0o644, certificate),
		write("console-key.pem", 0o640, key),
		write("admin-credentials", 0o640, credentials),
	)
}

// selfSigned returns a new certificate and its key in PEM form. It has no address, because DHCP may change
// it: users compare the fingerprint with the one on the screen.
func selfSigned(now time.Time) (certificate, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, nil, err
	}
	form := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: "Ticketing appliance"}, DNSNames: []string{"ticketing"},
		NotBefore: now.Add(-time.Hour), NotAfter: now.Add(validity),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, form, form, private.Public(), private)
	if err != nil {
		return nil, nil, err
	}
	secret, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return nil, nil, err
	}
	certificate = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	return certificate, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}), nil
}
