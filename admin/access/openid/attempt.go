package openid

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// AttemptTime is how long a user has to sign in at the provider.
const AttemptTime = 10 * time.Minute

// Attempt is a sign-in in progress. The browser keeps it.
//
// The state, the nonce and the verifier are hashes of the whole attempt. So it needs no signature: with another time
// or redirect URL, it no longer fits the provider's answer.
type Attempt struct {
	secret      string
	began       int64 // in Unix seconds
	redirectURL string
}

// NewAttempt starts a sign-in whose answer goes to redirectURL. An unknown prompt counts as IfNeeded.
func NewAttempt(redirectURL string, prompt Prompt) Attempt {
	secret := rand.Text()
	if prompt == Silent || prompt == AnotherAccount || prompt == Login {
		secret += "-" + string(prompt)
	}
	return Attempt{secret: secret, began: time.Now().Unix(), redirectURL: redirectURL}
}

// prompt returns the attempt's prompt. It is part of the secret, so that older nodes can still finish the attempt.
func (a Attempt) prompt() Prompt {
	_, prompt, _ := strings.Cut(a.secret, "-")
	return Prompt(prompt)
}

// Encode returns the attempt as the value of a cookie. It is a secret.
func (a Attempt) Encode() string {
	return fmt.Sprintf("%s.%d.%s", a.secret, a.began, base64.RawURLEncoding.EncodeToString([]byte(a.redirectURL)))
}

// ParseAttempt reads the result of Encode.
func ParseAttempt(text string) (Attempt, error) {
	secret, rest, _ := strings.Cut(text, ".")
	seconds, address, _ := strings.Cut(rest, ".")
	began, timeErr := strconv.ParseInt(seconds, 10, 64)
	redirectURL, urlErr := base64.RawURLEncoding.DecodeString(address)
	if secret == "" || timeErr != nil || urlErr != nil {
		return Attempt{}, errors.New("invalid sign-in cookie")
	}
	return Attempt{secret: secret, began: began, redirectURL: string(redirectURL)}, nil
}

// State returns the value by which the provider's answer names the attempt. It is public, and valid in a cookie's name.
func (a Attempt) State() string { return a.derive("state") }

func (a Attempt) nonce() string    { return a.derive("nonce") }
func (a Attempt) verifier() string { return a.derive("verifier") }

func (a Attempt) derive(purpose string) string {
	sum := sha256.Sum256([]byte(purpose + " " + a.Encode()))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// expired also allows a start in the near future, because the clocks of nodes differ.
func (a Attempt) expired() bool { return time.Since(time.Unix(a.began, 0)).Abs() > AttemptTime }
