package api

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// This file keeps the reasons that are meant for the audit log out of the problems that viewers see. Stored rows have
// them inside their sentences and IDs, so it works on the finished answer. For events, see events.PublicText.

// hiddenIDPrefix begins the ID that a viewer gets for the row of an action.
const hiddenIDPrefix = "action-"

// quotation matches a text in quotation marks, both in JSON and as %q prints it.
const quotation = `"(?:[^"\\]|\\.)*"`

var (
	jsonString = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(quotation) })
	// quotedReason matches the two ways in which a problem quotes a reason.
	quotedReason = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(` The reason was ` + quotation + `\.|( by force) \(` + quotation + `\)`)
	})
	// publicDeed matches the start of a text about a stop or a pause, whose reason all users may read.
	publicDeed = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(Last time: )?An admin (paused |asked the holder to stop\.)`)
	})
)

// answerProblems sends an answer that describes problems, with only the reasons that the user may read.
func answerProblems(w http.ResponseWriter, r *http.Request, v any) error {
	if access.Of(r.Context()).Role >= access.Operator {
		answer.JSON(w, v)
		return nil
	}
	data, err := json.Marshal(v)
	if err != nil {
		return err
	}
	answer.JSON(w, json.RawMessage(jsonString().ReplaceAllFunc(data, stringWithoutReasons)))
	return nil
}

// stringWithoutReasons is textWithoutReasons for an encoded JSON string.
func stringWithoutReasons(encoded []byte) []byte {
	if !bytes.Contains(encoded, []byte(`\"`)) { // most strings quote nothing
		return encoded
	}
	text, _ := strconv.Unquote(string(encoded)) // json.Marshal uses only escapes that Go has too
	encoded, _ = json.Marshal(textWithoutReasons(text))
	return encoded
}

func textWithoutReasons(text string) string {
	public := 0
	if first := quotedReason().FindStringIndex(text); first != nil && publicDeed().MatchString(text) {
		public = first[1]
	}
	return text[:public] + quotedReason().ReplaceAllString(text[public:], "$1")
}

// hiddenID replaces the ID of an action's row, which contains the reason.
func hiddenID(id string) string {
	sum := sha256.Sum256([]byte(id))
	return fmt.Sprintf("%s%x", hiddenIDPrefix, sum[:8])
}

// realID returns the ID that a hiddenID stands for. It returns any other ID as it is.
func (a *statusRoutes) realID(r *http.Request, id string, during units.Span) string {
	if !strings.HasPrefix(id, hiddenIDPrefix) {
		return id
	}
	l := a.listing(r.Context(), during.From.Time(), during.To.Time(), scope.Scope{})
	for _, row := range l.Problems(nil) {
		if hiddenID(row.ID) == id {
			return row.ID
		}
	}
	return id
}
