package access

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/pelletier/go-toml/v2"

	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// Limits of a credentials file.
const (
	maxFile        = 256 << 10 // bytes
	maxCredentials = 256       // every request is compared with all of them
	maxName        = 64        // bytes
)

const (
	hashPrefix  = "sha256:"
	tokenPrefix = "tka_" // identifies a leaked token
	tokenBytes  = 32     // random, so a fast hash is enough
)

// Credential gives a role to the client that knows its token. Only the hash of the token is stored.
type Credential struct {
	Name    string
	Role    Role
	Manages Manages
	Hash    [sha256.Size]byte // of the token
	Expires time.Time         // zero if it never expires
}

// Expired reports whether the credential has expired.
func (c *Credential) Expired(now time.Time) bool {
	return !c.Expires.IsZero() && !now.Before(c.Expires)
}

// NewCredential returns a new random token and its credential. The token can't be recovered later.
func NewCredential(name string, role Role, expires time.Time) (token string, c Credential, err error) {
	if err := checkName(name); err != nil {
		return "", Credential{}, err
	}
	secret := make([]byte, tokenBytes)
	rand.Read(secret) // never fails
	token = tokenPrefix + base64.RawURLEncoding.EncodeToString(secret)
	return token, Credential{Name: name, Role: role, Hash: sha256.Sum256([]byte(token)), Expires: expires}, nil
}

func checkName(name string) error {
	switch {
	case name == "" || len(name) > maxName:
		return fmt.Errorf("name must be 1 to %d bytes long", maxName)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) || r == ' ' }):
		return errors.New("name must not contain spaces or non-printable characters")
	}
	return nil
}

// fileForm is the TOML form of a credentials file.
type fileForm struct {
	Credentials []credentialForm `toml:"credential"`
}

type credentialForm struct {
	Name    string     `toml:"name"`
	Role    string     `toml:"role"`
	Manages []string   `toml:"manages,omitempty"`
	Hash    string     `toml:"hash"`
	Expires *time.Time `toml:"expires,omitempty"`
}

// ReadFile reads a credentials file. Its errors name the invalid credential.
func ReadFile(name string) ([]Credential, error) {
	data, err := input.ReadBytes(name, maxFile)
	if err != nil {
		return nil, err
	}
	list, err := Parse(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return list, nil
}

// Parse reads the content of a credentials file.
func Parse(data []byte) ([]Credential, error) {
	if len(data) > maxFile {
		return nil, fmt.Errorf("file is too large: the limit is %d bytes", maxFile)
	}
	data, err := input.Decode(data)
	if err != nil {
		return nil, err
	}
	var file fileForm
	unknown, err := safedecode.Settings.StrictTOML(data, &file)
	if decode, ok := errors.AsType[*toml.DecodeError](err); ok {
		row, _ := decode.Position()
		return nil, fmt.Errorf("line %d: %w%s", row, err, input.TOMLHint(data, row))
	}
	if err != nil {
		return nil, err
	}
	if len(unknown) > 0 {
		return nil, fmt.Errorf("line %d: unknown key; valid keys are name, role, manages, hash and expires", unknown[0].Line)
	}
	if n := len(file.Credentials); n > maxCredentials {
		return nil, fmt.Errorf("too many credentials: %d, the limit is %d", n, maxCredentials)
	}
	var list []Credential
	for i, form := range file.Credentials {
		c, err := form.credential()
		if err != nil {
			return nil, fmt.Errorf("credential %d (%q): %w", i+1, form.Name, err)
		}
		for _, other := range list {
			if other.Name == c.Name {
				return nil, fmt.Errorf("credential %d: duplicate name %q", i+1, c.Name)
			}
		}
		list = append(list, c)
	}
	return list, nil
}

func (f credentialForm) credential() (Credential, error) {
	if err := checkName(f.Name); err != nil {
		return Credential{}, err
	}
	role, ok := ParseRole(f.Role)
	if !ok {
		return Credential{}, fmt.Errorf("unknown role %q: must be metrics, viewer, operator or admin", f.Role)
	}
	manages, err := ManagesFor(role, f.Manages)
	if err != nil {
		return Credential{}, fmt.Errorf("manages: %w", err)
	}
	c := Credential{Name: f.Name, Role: role, Manages: manages}
	text, ok := strings.CutPrefix(f.Hash, hashPrefix)
	hash, err := hex.DecodeString(text)
	if !ok || err != nil || len(hash) != len(c.Hash) {
		return Credential{}, errors.New("invalid hash: must be sha256: and 64 hexadecimal digits, as printed by \"ticketing admin credential add\"")
	}
	copy(c.Hash[:], hash)
	if f.Expires != nil {
		c.Expires = *f.Expires
	}
	return c, nil
}

// Format returns the content of a credentials file.
func Format(list []Credential) ([]byte, error) {
	var file fileForm
	for _, c := range list {
		form := credentialForm{Name: c.Name, Role: c.Role.String(), Hash: hashPrefix + hex.EncodeToString(c.Hash[:])}
		form.Manages = c.Manages.Prefixes()
		if !c.Expires.IsZero() {
			expires := c.Expires.UTC().Truncate(time.Second)
			form.Expires = &expires
		}
		file.Credentials = append(file.Credentials, form)
	}
	return toml.Marshal(file)
}

// match returns the credential that a token belongs to, or nil. It always compares all of them, so
// that its duration reveals nothing.
func match(holders []*holder, token string) *holder {
	hash := sha256.Sum256([]byte(token))
	found := -1
	for i, h := range holders {
		same := subtle.ConstantTimeCompare(hash[:], h.Hash[:])
		found = subtle.ConstantTimeSelect(same, i, found)
	}
	if found < 0 {
		return nil
	}
	return holders[found]
}
