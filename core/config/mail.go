package config

import (
	"net/mail"
	"net/url"
	"strconv"
	"strings"
	"unicode"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// maxRecipients is the number of addresses in a receiver's to.
	maxRecipients = 20
	// maxMailAddress is the length of an address in bytes, as in SMTP.
	maxMailAddress = 254

	mailURLAdvice = "write one line such as smtp://localhost or smtps://USER:PASSWORD@HOST, " +
		"and percent-encode special characters in the password"
)

// ValidMailURL reports whether a text is valid as the content of url_file for FormatEmail.
//
// It rejects a path, a query and a fragment. Those come from a password that is not encoded, and a part of it would be the host.
func ValidMailURL(text string) bool {
	text = input.Trim(text)
	u, err := url.Parse(text)
	if err != nil || strings.ContainsAny(text, " ?#") || strings.ContainsFunc(text, isHidden) {
		return false
	}

	password, _ := u.User.Password()
	isLoginWhole := u.User == nil || u.User.Username() != "" && password != ""
	port, _ := strconv.Atoi(u.Port()) // 0 without one
	isPortValid := u.Port() == "" || port >= 1 && port <= 65535
	isServer := u.Hostname() != "" && isPortValid && (u.Path == "" || u.Path == "/")
	return (u.Scheme == "smtp" || u.Scheme == "smtps") && isServer && isLoginWhole
}

// isMailAddress accepts only a bare address in ASCII, which each mail server takes, and which is safe in a command and a header.
func isMailAddress(text string) bool {
	parsed, err := mail.ParseAddress(text)
	isSpecial := func(r rune) bool { return r > unicode.MaxASCII }
	return err == nil && parsed.Address == text && len(text) <= maxMailAddress && !strings.ContainsFunc(text, isSpecial)
}

// addressAdvice says how to correct an invalid address, without quoting it.
func addressAdvice(text, example string) string {
	switch {
	case isMailAddress(input.Trim(text)):
		return "remove the space around it"
	case strings.ContainsAny(text, ";,"):
		return "it contains a semicolon or comma, but each address needs quotes of its own"
	}
	return "use one such as " + example + ", in ASCII and without a name"
}

// mailReceiver checks the settings that only FormatEmail has.
func (c *checker) mailReceiver(at string, r *Receiver) {
	if r.Format != FormatEmail {
		hasMailSettings := r.To != nil || r.From != "" || r.CAFile != ""
		if hasMailSettings {
			c.fault(at+".format", "only the format %s has the settings to, from and ca_file; remove them, or set that format; "+
				"a webhook's CA belongs under [outbound] in cluster.toml", FormatEmail)
		}
		return
	}

	if len(r.To) == 0 || len(r.To) > maxRecipients {
		c.fault(at+".to", `use a list of 1 to %d addresses, such as ["ops@example.com"]`, maxRecipients)
	}
	for i, address := range r.To {
		if !isMailAddress(address) {
			r.To[i] = "" // it may be the URL, and "ticketing support" lists the settings of an invalid file too
			c.fault(at+".to", "address %d is invalid: %s", i+1, addressAdvice(address, "ops@example.com"))
		}
	}
	if r.From != "" && !isMailAddress(r.From) {
		c.fault(at+".from", "invalid address: %s", addressAdvice(r.From, "ticketing@example.com"))
		r.From = ""
	}
}
