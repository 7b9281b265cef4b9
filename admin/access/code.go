package access

import (
	"crypto/rand"
	"crypto/subtle"
	"math/big"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
)

// ScreenName is the name of the credential for users who can see an appliance's screen. Nobody knows its
// token: they sign in with the one-time code that the screen shows.
const ScreenName = "screen"

// A code on the screen is short, because users type it. So it works for a few minutes, and a few wrong codes
// replace it.
const (
	screenCodeTime     = 5 * time.Minute
	screenCodeAttempts = 5
	screenCodeLength   = 8 // which gives 34 bits

	// screenCodeAlphabet leaves out the characters that look like another: 0ODQ, 1IL, 2Z, 5S, 6G, 8B and UV.
	screenCodeAlphabet = "3479ACEFHJKMNPRTWXY"
)

// screenCode is the current code on the screen.
type screenCode struct {
	text     string // "" if there is none
	ends     time.Time
	attempts int // that are left
}

func (c *screenCode) valid() bool { return c.text != "" && c.attempts > 0 && time.Now().Before(c.ends) }

func newCodeText() string {
	text := make([]byte, screenCodeLength)
	for i := range text {
		n, _ := rand.Int(rand.Reader, big.NewInt(int64(len(screenCodeAlphabet)))) // this reader never fails
		text[i] = screenCodeAlphabet[n.Int64()]
	}
	return string(text)
}

// showCode returns the current code to the program that shows it on the screen of this machine.
func (a *Access) showCode(w http.ResponseWriter, r *http.Request) {
	code := ""
	if Of(r.Context()).Via == ViaSocket {
		code = a.currentCode()
	}
	if code == "" {
		answer.Refuse(w, &answer.Problem{
			Status: http.StatusConflict, Code: answer.Rejected,
			Message: "codes are only for the screen of an appliance without a bundle", Hint: "Sign in with an admin token.",
		})
		return
	}
	half := screenCodeLength / 2
	answer.JSON(w, struct {
		Code string `json:"code"`
	}{code[:half] + "-" + code[half:]})
}

// currentCode returns the code for the screen. It replaces a code that was used, has expired, or had too many wrong
// attempts. Without a credential for the screen, it returns "".
func (a *Access) currentCode() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.screenHolder() == nil {
		return ""
	}
	if !a.screen.valid() {
		a.screen = screenCode{newCodeText(), time.Now().Add(screenCodeTime), screenCodeAttempts}
	}
	return a.screen.text
}

// redeemCode returns the credential of the screen for its current code, which it invalidates, and nil for
// everything else.
func (a *Access) redeemCode(text string) *holder {
	text = strings.ToUpper(strings.NewReplacer("-", "", " ", "").Replace(text))
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(text) != screenCodeLength || !a.screen.valid() {
		return nil
	}
	a.screen.attempts--
	if subtle.ConstantTimeCompare([]byte(text), []byte(a.screen.text)) != 1 {
		return nil
	}
	a.screen = screenCode{}
	return a.screenHolder()
}

// takesOnlyCodes reports whether the screen is the only user, as on an appliance without a bundle.
func (a *Access) takesOnlyCodes() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.holders) == 1 && a.screenHolder() != nil
}

// screenHolder returns the credential of the screen, or nil. The caller holds the lock.
func (a *Access) screenHolder() *holder {
	i := slices.IndexFunc(a.holders, func(h *holder) bool { return h.Name == ScreenName })
	if i < 0 {
		return nil
	}
	return a.holders[i]
}
