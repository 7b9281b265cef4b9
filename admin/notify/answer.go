package notify

import (
	"bytes"
	"encoding/base64"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

const (
	// maxAnswer is how many bytes of a receiver's answer are read, and maxShownAnswer how many the health shows.
	maxAnswer      = 4096
	maxShownAnswer = 200
	// maxRetryAfter is the longest pause that a receiver can ask for.
	maxRetryAfter = 15 * time.Minute

	// secretPiece is the length from which any piece of a secret is hidden. Shorter ones are ordinary words.
	secretPiece = 8
	// shortSecret is the length from which a whole password, or another likely secret, is hidden.
	shortSecret = 3
	hiddenText  = "(hidden)"
)

// Answer is a receiver's response.
type Answer struct {
	Status int    // 0 without a response
	Body   string // without the receiver's secrets, markup and control characters; it can name keys, so it is never logged
	// RetryAfter is the pause that the receiver asks for, or 0.
	RetryAfter time.Duration

	viaProxy bool     // a proxy may have caused the status, or the lack of one
	step     mailStep // at which a mail has failed
	partial  bool     // some of its recipients got it nevertheless
	deferred []string // the recipients for which the mail server has asked for a retry
}

// putsOff reports whether the receiver wants the same message later. That is not a failed attempt.
func (a Answer) putsOff() bool {
	return a.RetryAfter > 0 && (a.Status == http.StatusTooManyRequests || a.Status == http.StatusServiceUnavailable)
}

// proxyRefusals are the statuses with which a proxy refuses a destination, or reports that it can't reach it.
var proxyRefusals = []int{http.StatusForbidden, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}

// Advice says what to do about an answer that is not a success. format is the receiver's.
func (a Answer) Advice(format string) string {
	const bypass = "To reach a receiver in your own network directly, " +
		"add its host to outbound.no_proxy in cluster.toml, or to NO_PROXY without a bundle."
	advice := a.receiverAdvice(format)
	mayBeFromProxy := a.viaProxy && a.RetryAfter == 0 && slices.Contains(proxyRefusals, a.Status)
	switch {
	case mayBeFromProxy:
		return "This answer may come from the outbound proxy. " + bypass + " If it comes from the receiver: " + advice
	case a.viaProxy && a.Status == 0:
		return advice + " This request went to a proxy. " + bypass
	}
	return advice
}

// whereToChange ends an advice to change a receiver.
const whereToChange = " on the console's Settings page, or else on all nodes, and reload them."

// receiverAdvice is Advice for a receiver that the server reaches directly.
func (a Answer) receiverAdvice(format string) string {
	switch {
	case format == config.FormatEmail:
		return a.mailAdvice()
	case a.Status == 0:
		return "Check that the receiver is up and that the server can reach it. Look at DNS, firewalls and its certificate. " +
			"A company's CA or proxy belongs under [outbound] in cluster.toml."
	case a.Status == http.StatusProxyAuthRequired:
		return "The proxy rejects the server. Check the user in the proxy's URL, and the bundle's file proxy-password."
	case a.RetryAfter > 0:
		return "Wait: the receiver has asked for a pause of " + a.RetryAfter.String() + ". If that keeps happening, check its rate limit."
	case a.Status == http.StatusTooManyRequests:
		return "Wait: the receiver is rate limiting requests. If that keeps happening, check what else posts to it."
	case a.Status >= 500, a.Status == http.StatusRequestTimeout:
		return "The problem is at the receiver, or at a proxy in front of it. Check its status or its log."
	case a.Status < 400:
		return "The server doesn't follow redirects. Set the final URL" + whereToChange
	case format == config.FormatPagerDuty && a.Status != http.StatusNotFound:
		return "Check the integration key and the account's region. Correct them" + whereToChange
	case a.Status == http.StatusUnauthorized, a.Status == http.StatusForbidden:
		return "The URL's secret is wrong or revoked, or isn't allowed to post there. Set a valid URL" + whereToChange
	case a.Status == http.StatusNotFound, a.Status == http.StatusGone:
		return "The URL is wrong, or its webhook or channel no longer exists. Set a valid URL" + whereToChange
	}
	return "The receiver rejects the request. Choose the format that matches the service at this URL" + whereToChange
}

// retryAfter returns the pause in the header Retry-After, from a second to maxRetryAfter, or 0 without a valid one.
// A date counts from the response's own, so that the receiver's clock may be wrong.
func retryAfter(h http.Header, now time.Time) time.Duration {
	text := strings.TrimSpace(h.Get("Retry-After"))
	isNumber := text != "" && strings.Trim(text, "0123456789") == ""
	if isNumber {
		seconds, _ := strconv.ParseUint(text, 10, 16) // the largest value if it is out of range
		return min(max(time.Duration(seconds)*time.Second, time.Second), maxRetryAfter)
	}

	until, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	sent, err := http.ParseTime(h.Get("Date"))
	if err != nil {
		sent = now.Truncate(time.Second)
	}
	return min(max(until.Sub(sent), time.Second), maxRetryAfter)
}

var htmlMarkup = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?is)<(?:style|script)\b.*?(?:</(?:style|script)>|$)|<[!/a-z][^>]*>`)
})

// plainText returns an answer's body as one line of visible characters. Proxies often answer with a page of HTML.
func plainText(body string) string {
	if strings.HasPrefix(strings.TrimSpace(body), "<") {
		body = htmlMarkup().ReplaceAllString(body, " ")
	}
	body = strings.ReplaceAll(html.UnescapeString(body), `\/`, "/")
	isGap := func(r rune) bool { return r == ' ' || !display.IsVisible(r) }
	return strings.Join(strings.FieldsFunc(strings.ToValidUTF8(body, "?"), isGap), " ")
}

// secrets are the pieces of a receiver's URL and key, in lower case. Error pages repeat them: whole, in part, or encoded.
type secrets [][]byte

func secretsOf(t config.Target) (s secrets) {
	u, err := url.Parse(t.URL)
	if err != nil {
		return nil // no request is sent
	}
	password, _ := u.User.Password()
	login := base64.StdEncoding.EncodeToString([]byte(u.User.Username() + ":" + password))
	_, address, _ := strings.Cut(t.URL, "://")
	unescaped, _ := url.PathUnescape(address) // "" if that fails
	for _, text := range []string{address, unescaped, url.QueryEscape(address), u.RequestURI(), password, login, t.RoutingKey} {
		lower := lowerASCII(text)
		for i := 0; i+secretPiece <= len(lower); i++ {
			s = append(s, lower[i:i+secretPiece])
		}
	}

	short := []string{u.User.Username(), password, u.Path[strings.LastIndex(u.Path, "/")+1:]}
	for _, values := range u.Query() {
		short = append(short, values...)
	}
	for _, text := range short {
		if len(text) >= shortSecret && len(text) < secretPiece {
			s = append(s, lowerASCII(text))
		}
	}
	return s
}

// hide returns a text without the secrets.
func (s secrets) hide(text string) string {
	lower, isSecret := lowerASCII(text), make([]bool, len(text))
	for _, piece := range s {
		for at := 0; ; at++ {
			distance := bytes.Index(lower[at:], piece)
			if distance < 0 {
				break
			}
			at += distance
			for i := range piece {
				isSecret[at+i] = true
			}
		}
	}

	var b strings.Builder
	for i := range len(text) {
		switch {
		case !isSecret[i]:
			b.WriteByte(text[i])
		case i == 0 || !isSecret[i-1]:
			b.WriteString(hiddenText)
		}
	}
	return strings.ToValidUTF8(b.String(), "")
}

// lowerASCII keeps the position of each byte, unlike strings.ToLower.
func lowerASCII(text string) []byte {
	lower := []byte(text)
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}
	return lower
}
