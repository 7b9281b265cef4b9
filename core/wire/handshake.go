package wire

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
)

// challengePrefix names the hash. The protocol supports only SHA-256.
const challengePrefix = "SHA-256 "

// Errors of the handshake.
var (
	// ErrLineTooLong means that a line has more than MaxHandshakeLine bytes.
	ErrLineTooLong = errors.New("handshake line too long")
	// ErrBadChallenge means that the server's first line is not a challenge. Either it is
	// not a Ticketing server, or it expects TLS.
	ErrBadChallenge = errors.New("not a challenge of a ticketing server")
)

// Nonce is the random part of a challenge in base64url.
type Nonce [NonceLen]byte

// NewNonce returns a nonce from the system's cryptographic random source.
func NewNonce() Nonce {
	var raw [NonceLen * 6 / 8]byte
	rand.Read(raw[:]) // never fails (crypto/rand)
	var n Nonce
	base64.RawURLEncoding.Encode(n[:], raw[:])
	return n
}

// AppendChallenge appends the server's first line to dst, with its newline.
func AppendChallenge(dst []byte, n Nonce) []byte {
	dst = append(dst, challengePrefix...)
	dst = append(dst, n[:]...)
	return append(dst, '\n')
}

// ParseChallenge returns the nonce of a challenge. The line must not contain the newline.
// Errors match ErrBadChallenge.
func ParseChallenge(line []byte) (Nonce, error) {
	var n Nonce
	text, ok := bytes.CutPrefix(line, []byte(challengePrefix))
	if !ok || len(text) != NonceLen {
		return n, ErrBadChallenge
	}
	for i, c := range text {
		if !isBase64URL(c) {
			return Nonce{}, fmt.Errorf("%w: the nonce is not base64url", ErrBadChallenge)
		}
		n[i] = c
	}
	return n, nil
}

// isBase64URL reports whether c belongs to the base64url alphabet. ParseChallenge can't use
// encoding/base64 for this, because it ignores carriage returns.
func isBase64URL(c byte) bool {
	return 'A' <= c && c <= 'Z' || 'a' <= c && c <= 'z' || '0' <= c && c <= '9' || c == '-' || c == '_'
}

// Digest returns the client's answer to a challenge without the newline:
// base64url(SHA-256(token ∥ nonce)) (docs/internals/PROTOCOL.md, section 1).
func Digest(token []byte, n Nonce) [DigestLen]byte {
	h := sha256.New()
	h.Write(token)
	h.Write(n[:])
	var sum [sha256.Size]byte
	var d [DigestLen]byte
	base64.RawURLEncoding.Encode(d[:], h.Sum(sum[:0]))
	return d
}

// MatchDigest returns the index of the token whose digest is line, or -1. If a server has
// no client tokens, pass a list with the empty token, because an empty list matches
// nothing. Each token is compared in constant time, and the function always compares all of
// them. So its duration reveals nothing about the tokens.
func MatchDigest(tokens [][]byte, n Nonce, line []byte) int {
	match := -1
	for i, token := range tokens {
		d := Digest(token, n)
		match = subtle.ConstantTimeSelect(subtle.ConstantTimeCompare(d[:], line), i, match)
	}
	return match
}

// CutLine splits data after the first handshake line, which it returns without its newline.
// It returns false if the line is incomplete, and ErrLineTooLong as soon as the limit is
// exceeded.
func CutLine(data []byte) (line, rest []byte, ok bool, err error) {
	end := bytes.IndexByte(data[:min(len(data), MaxHandshakeLine+1)], '\n')
	if end >= 0 {
		return data[:end], data[end+1:], true, nil
	}
	if len(data) > MaxHandshakeLine {
		return nil, nil, false, ErrLineTooLong
	}
	return nil, data, false, nil
}
