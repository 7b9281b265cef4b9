// Package input reads files and values that people have edited or typed by hand. It silently corrects a flaw if there is only one
// thing that the person could have meant. If the input is ambiguous, it leaves the input unchanged and provides a hint for the
// error message. The Rust library has similar rules in input.rs.
//
// The client library imports this package, so keep its dependencies small.
package input

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// Limits of files, in bytes as stored.
const (
	// MaxToken is for a file with one client token or admin credential.
	MaxToken = 4 << 10
	// MaxPEM has room for a system's whole list of CAs, several times.
	MaxPEM = 4 << 20
)

// ReadBytes returns the content of a file or pipe of at most limit bytes. Its error is an
// *fs.PathError, as for all functions that read.
func ReadBytes(name string, limit int64) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		if hint := PathHint(name); hint != "" && errors.Is(err, fs.ErrNotExist) {
			err = &fs.PathError{Op: "open", Path: name, Err: fmt.Errorf("%w; %s", errors.Unwrap(err), hint)}
		}
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() || info.Size() <= limit {
		data, err := io.ReadAll(io.LimitReader(f, limit+1))
		if err != nil || int64(len(data)) <= limit {
			return data, err
		}
	}
	return nil, &fs.PathError{Op: "read", Path: name, Err: fmt.Errorf("file too large: the limit is %d bytes", limit)}
}

// ReadText returns the content of a text file after Decode.
func ReadText(name string, limit int64) ([]byte, error) {
	data, err := ReadBytes(name, limit)
	if err != nil {
		return nil, err
	}
	if data, err = Decode(data); err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	return data, nil
}

// ReadToken returns the secret in a file, without the white space around it.
func ReadToken(name string) (string, error) {
	text, err := ReadText(name, MaxToken)
	return Trim(string(text)), err
}

// ReadPEM returns the content of a file with certificates or a key, after CleanPEM.
func ReadPEM(name string) ([]byte, error) {
	text, err := ReadText(name, MaxPEM)
	return CleanPEM(text), err
}

// ReadKeyPair is tls.LoadX509KeyPair with ReadPEM. It tries twice, because a rotation can replace both files between
// their reads.
func ReadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	pair, err := readKeyPair(certFile, keyFile)
	if err != nil {
		return readKeyPair(certFile, keyFile)
	}
	return pair, nil
}

func readKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, err := ReadPEM(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := ReadPEM(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return certs.KeyPair(cert, key)
}

// CleanPEM removes blank lines and the white space around each line, and ends the line after each block. Package pem
// silently skips an indented block, and both blocks where files were joined without a line break.
func CleanPEM(text []byte) []byte {
	clean := make([]byte, 0, len(text)+1)
	for line := range bytes.Lines(text) {
		line = bytes.TrimFunc(line, invisible)
		for len(line) > 0 {
			end := lineEnd(line)
			clean = append(append(clean, line[:end]...), '\n')
			line = bytes.TrimFunc(line[end:], invisible)
		}
	}
	return clean
}

// lineEnd returns the length of a block's last line if a text starts with one, and otherwise that of the text.
func lineEnd(text []byte) int {
	const start, dashes = "-----END ", "-----"
	rest, isLast := bytes.CutPrefix(text, []byte(start))
	label, _, isClosed := bytes.Cut(rest, []byte(dashes))
	if !isLast || !isClosed {
		return len(text)
	}
	return len(start) + len(label) + len(dashes)
}

var errEncoding = errors.New("the text is not in UTF-8; save it as UTF-8")

// appendedToUTF16 reports whether ASCII was appended to a file in UTF-16, as with "echo >>". That part would be read as
// Chinese letters.
func appendedToUTF16(data []byte) bool {
	isUTF16 := bytes.HasPrefix(data, []byte{0xff, 0xfe}) || bytes.HasPrefix(data, []byte{0xfe, 0xff})
	return isUTF16 && endsInASCII.Match(data)
}

var endsInASCII = regexp.MustCompile(`(?:[\r -~]\n|[ -~]{16})$`)

// Decode converts text in UTF-8, or in UTF-16 with a byte order mark, to UTF-8 with LF and without marks. Other bytes
// pass, such as those of a comment in Latin-1, unless they include NUL.
func Decode(data []byte) ([]byte, error) {
	decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	isDamaged := !utf8.Valid(data) && bytes.Contains(decoded, []byte("\ufffd"))
	if err != nil || isDamaged || appendedToUTF16(data) || bytes.Contains(decoded, []byte{0}) {
		return nil, errEncoding
	}
	if !bytes.Contains(decoded, []byte("\n")) { // otherwise, a lone CR mustn't end a comment
		decoded = bytes.ReplaceAll(decoded, []byte("\r"), []byte("\n"))
	}
	text := decoded[:0]
	for line := range bytes.Lines(decoded) {
		line, hasEnd := bytes.CutSuffix(line, []byte("\n"))
		line = bytes.TrimLeft(line, "\ufeff") // files that were joined with cat have a mark at the start of each part
		text = append(text, bytes.TrimRight(line, "\r")...)
		if hasEnd {
			text = append(text, '\n')
		}
	}
	return text, nil
}
