package config

import (
	"bytes"
	"errors"
	"fmt"
	"unicode"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// MaxTokens is the maximum number of client tokens. The server compares each
	// handshake with all of them, which takes about 50 µs for 256.
	MaxTokens = 256
	// maxTokenLen is the length of the longest client token in bytes. It limits the work
	// for each comparison.
	maxTokenLen = 256
	// shortToken is the length in bytes below which a client token is easy to guess.
	shortToken = 16
)

// loadTokens adds the tokens of client_tokens_file to those of client_tokens, and checks them all.
func (c *checker) loadTokens() {
	for i := range c.ClientTokens {
		c.ClientTokens[i].name = fmt.Sprintf("client_tokens:%d", i+1)
	}
	listed := len(c.ClientTokens)
	if c.ClientTokensFile != "" {
		if data, ok := c.readSecret(tokensFileKey, c.ClientTokensFile); ok {
			c.parseTokens(data)
		}
	}
	if n := len(c.ClientTokens); n > MaxTokens {
		c.fault("client_tokens", "too many client tokens: %d, including those in client_tokens_file; the maximum is %d", n, MaxTokens)
		return
	}
	for i, t := range c.ClientTokens {
		key := "client_tokens"
		if i >= listed {
			key = tokensFileKey
		}
		c.checkToken(key, t, c.ClientTokens[:i])
	}
}

const tokensFileKey = "client_tokens_file"

// parseTokens adds the tokens of client_tokens_file. Blank lines and lines that start with # are ignored.
func (c *checker) parseTokens(data []byte) {
	line, found := 0, 0
	for text := range bytes.Lines(data) {
		line++
		fields := bytes.Fields([]byte(input.Trim(string(text))))
		if len(fields) == 0 || fields[0][0] == '#' {
			continue
		}
		found++
		if found > maxList {
			c.fault(tokensFileKey, "line %d: too many client tokens; the maximum is %d", line, MaxTokens)
			c.ClientTokens = nil
			return
		}
		token, err := parseTokenLine(fields)
		if err != nil {
			c.fault(tokensFileKey, "line %d: %v", line, err)
			continue
		}
		if token.name == "" {
			token.name = fmt.Sprintf("%s:%d", tokensFileKey, line)
		}
		c.ClientTokens = append(c.ClientTokens, token)
	}
	if found == 0 {
		c.fault(tokensFileKey, "no client tokens in file %q; add one, or remove this setting to allow clients without a token", c.ClientTokensFile)
	}
}

// parseTokenLine parses TOKEN or NAME TOKEN. Its error repeats no part of the line, because
// any part could be the token.
func parseTokenLine(fields [][]byte) (t Token, err error) {
	if len(fields) == 1 {
		return NewToken("", fields[0]), nil
	}
	name, secret := string(fields[0]), fields[1]
	switch {
	case len(fields) > 2 || secret[0] == '#':
		return t, errors.New("invalid line: use TOKEN or NAME TOKEN, and put comments on separate lines")
	case len(secret) < shortToken && len(name) >= shortToken:
		return t, errors.New("the name is longer than the token, so they may be swapped: use NAME TOKEN")
	case !link.ValidID(name):
		return t, errors.New("invalid token name: " + link.IDRule)
	}
	return NewToken(name, secret), nil
}

// checkToken checks a client token, and that it differs from the ones before it.
func (c *checker) checkToken(key string, t Token, before []Token) {
	secret := t.Secret()
	for _, other := range before {
		if bytes.Equal(secret, other.Secret()) {
			c.fault(key, "token %s is a duplicate of %s; remove one of them", t.name, other.name)
			return
		}
		if t.name == other.name {
			c.fault(key, "duplicate token name: %s; rename one, so that logs can tell them apart", t.name)
			return
		}
	}
	switch {
	case len(secret) == 0:
		c.fault(key, "token %s is empty; remove it or set a value", t.name)
	case len(secret) > maxTokenLen:
		c.fault(key, "token %s is longer than %d bytes; use a shorter one", t.name, maxTokenLen)
	case !utf8.Valid(secret) || bytes.ContainsFunc(secret, func(r rune) bool { return !unicode.IsGraphic(r) || unicode.IsSpace(r) }):
		c.fault(key, "token %s contains a space or control character; use printable characters only", t.name)
	case input.TokenHint(string(secret)) != "":
		c.warn(key, "check token %s: %s", t.name, input.TokenHint(string(secret)))
	case len(secret) < shortToken:
		c.warn(key, "token %s is shorter than %d bytes and easy to guess; generate a random one, for example with: openssl rand -hex 24", t.name, shortToken)
	}
}
