// Package clientfile reads and writes client.json, the file that gives a client the servers' addresses, their CA certificate and
// a client token. docs/internals/CLIENT.md specifies the format, and the parsers of all five libraries must pass the cases in
// testdata/cases.json.
//
// The client library imports this package, so it uses only the standard library.
package clientfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// Name is the file's name in a client's directory of a bundle.
	Name = "client.json"
	// Env is the environment variable that names the file.
	Env = "TICKETING_CLIENT_FILE"
	// Packaged is the client file for the server of the Debian and RPM packages. Only root can read it.
	Packaged = "/etc/ticketing/local-client.json"
	// HowToGet is the advice for a client that has no client token.
	HowToGet = "set " + Env + " to a client file from the server's admin; " +
		"for the package's server, root can copy " + Packaged
	// Format is the format that Encode writes, and the highest that Parse reads.
	Format = 1
	// MaxSize is the limit of a file, in bytes as stored.
	MaxSize = 1 << 20
)

// File is the content of a client file. Every field is optional.
type File struct {
	Name       string   `json:"name,omitempty"`      // of the token; only for people
	Addresses  []string `json:"addresses,omitempty"` // of the lock port, as HOST:PORT
	URLs       []string `json:"urls,omitempty"`      // of the HTTP API
	TLS        bool     `json:"tls,omitempty"`       // use TLS also without CA, with the system's CAs
	ServerName string   `json:"server_name,omitempty"`
	CA         string   `json:"ca,omitempty"` // PEM, like Cert and Key
	Token      string   `json:"token,omitempty"`
	Cert       string   `json:"cert,omitempty"`
	Key        string   `json:"key,omitempty"`
}

// UsesTLS reports whether connections to the addresses are encrypted.
func (f File) UsesTLS() bool { return f.TLS || f.CA != "" }

// String describes the file without its secrets.
func (f File) String() string { return fmt.Sprintf("client file of %q for %q", f.Name, f.Addresses) }

// GoString keeps the secrets out of %#v.
func (f File) GoString() string { return f.String() }

// Encode returns the text of the file in the current format. Store it with mode 0600.
func (f File) Encode() []byte {
	document := struct {
		Format int `json:"format"`
		File
	}{Format, f}
	text, _ := json.MarshalIndent(document, "", "  ") // strings and booleans can't fail
	return append(text, '\n')
}

// Read reads and parses a file. Its error names the file.
func Read(path string) (File, error) {
	data, err := input.ReadBytes(path, MaxSize)
	if err != nil {
		return File{}, fmt.Errorf("client file: %w", err)
	}
	f, err := Parse(data)
	if err != nil {
		return File{}, fmt.Errorf("client file %s: %w", path, err)
	}
	return f, nil
}

// Parse decodes a file as input.Decode reads it. It ignores unknown fields, and doesn't look into the addresses
// and the PEM texts. No error repeats a value, because each may be a secret.
func Parse(data []byte) (File, error) {
	members, err := decodeObject(data)
	if err != nil {
		return File{}, err
	}
	if err := checkFormat(members["format"]); err != nil {
		return File{}, err
	}

	var f File
	fields := []struct {
		name, kind string
		value      any
	}{
		{"name", "a string", &f.Name},
		{"addresses", "a list of strings", (*textList)(&f.Addresses)},
		{"urls", "a list of strings", (*textList)(&f.URLs)},
		{"tls", "true or false", &f.TLS},
		{"server_name", "a string", &f.ServerName},
		{"ca", "a string", &f.CA},
		{"token", "a string", &f.Token},
		{"cert", "a string", &f.Cert},
		{"key", "a string", &f.Key},
	}
	for _, field := range fields {
		text, ok := members[field.name]
		if !ok {
			continue
		}
		if err := json.Unmarshal(text, field.value); err != nil {
			return File{}, fmt.Errorf("%q must be %s", field.name, field.kind)
		}
	}
	f.Token = input.Trim(f.Token)
	f.ServerName = input.Trim(f.ServerName)

	if err := f.check(); err != nil {
		return File{}, err
	}
	return f, nil
}

// decodeObject returns the members by their exact names. Decoding into a struct would ignore case, which
// the parsers of the other languages don't.
func decodeObject(data []byte) (map[string]json.RawMessage, error) {
	if len(data) > MaxSize {
		return nil, fmt.Errorf("file too large: the limit is %d bytes", MaxSize)
	}
	text, err := input.Decode(data)
	if err != nil {
		return nil, err
	}

	const advice = "use the client.json that \"ticketing generate\" wrote"
	var members map[string]json.RawMessage
	err = json.Unmarshal(text, &members)
	var syntax *json.SyntaxError
	if errors.As(err, &syntax) {
		line := 1 + strings.Count(string(text[:max(syntax.Offset-1, 0)]), "\n")
		return nil, fmt.Errorf("invalid JSON in line %d%s: %s", line, input.LineHint(text, line), advice)
	}
	if err != nil || members == nil {
		return nil, errors.New("not a JSON object: " + advice)
	}
	return members, nil
}

func checkFormat(text json.RawMessage) error {
	format, err := strconv.ParseInt(string(text), 10, 32)
	switch {
	case err != nil || format < 1:
		return errors.New(`"format" must be a whole number from 1: check that this is a client.json`)
	case format > Format:
		return fmt.Errorf("format %d is too new: upgrade this client, which reads format %d", format, Format)
	}
	return nil
}

func (f File) check() error {
	isDamaged := func(r rune) bool { return unicode.IsControl(r) || r == unicode.ReplacementChar }
	needsTLS := f.Cert != "" || f.ServerName != ""
	switch {
	case strings.ContainsFunc(f.Token, isDamaged):
		return errors.New(`"token" must be one line of plain text in UTF-8`)
	case (f.Cert == "") != (f.Key == ""):
		return errors.New(`"cert" and "key" must be set together`)
	case needsTLS && !f.UsesTLS():
		return errors.New(`"cert" and "server_name" need "ca" or "tls"`)
	}
	return nil
}

// textList is a list of trimmed strings. Unlike a []string, it rejects null as an entry.
type textList []string

// UnmarshalJSON implements json.Unmarshaler.
func (l *textList) UnmarshalJSON(text []byte) error {
	var entries []*string
	if err := json.Unmarshal(text, &entries); err != nil {
		return err
	}
	for _, entry := range entries {
		if entry == nil {
			return errors.New("an entry is null")
		}
		*l = append(*l, input.Trim(*entry))
	}
	return nil
}
