// Package input reads files and values that people have edited or typed by hand. It silently corrects a flaw if there is only one
// thing that the person could have meant. If the input is ambiguous, it leaves the input unchanged and provides a hint for the
// error message. The Rust library has similar rules in input.rs.
//
// The client library imports this package, so it uses only the standard library and package certs.
package input

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"unicode/utf16"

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

const byteOrderMark = "\ufeff"

var errEncoding = errors.New("the text is neither UTF-8 nor valid UTF-16; save it as UTF-8")

// Decode converts text in UTF-8 or UTF-16 to UTF-8 with LF and without byte order marks. Lines keep
// their numbers.
func Decode(data []byte) ([]byte, error) {
	if order := utf16Order(data); order != nil {
		units := make([]uint16, len(data)/2)
		for i := range units {
			units[i] = order.Uint16(data[2*i:])
		}
		text := []byte(string(utf16.Decode(units)))
		if len(data)%2 != 0 || bytes.ContainsAny(text, "\x00\ufffd") {
			return nil, errEncoding
		}
		data = text
	}
	if !bytes.ContainsRune(data, '\n') {
		data = bytes.ReplaceAll(data, []byte("\r"), []byte("\n"))
	}
	text := make([]byte, 0, len(data))
	for line := range bytes.Lines(data) {
		line, ended := bytes.CutSuffix(line, []byte("\n"))
		// Files that were joined with cat have a mark at the start of each part.
		text = append(text, bytes.TrimRight(bytes.TrimLeft(line, byteOrderMark), "\r")...)
		if ended {
			text = append(text, '\n')
		}
	}
	return text, nil
}

// utf16Order returns the byte order of UTF-16 that starts with a mark or with ASCII, or else nil.
func utf16Order(data []byte) binary.ByteOrder {
	switch {
	case len(data) < 2:
		return nil
	case data[0] == 0xff && data[1] == 0xfe, data[1] == 0:
		return binary.LittleEndian
	case data[0] == 0xfe && data[1] == 0xff, data[0] == 0:
		return binary.BigEndian
	}
	return nil
}
