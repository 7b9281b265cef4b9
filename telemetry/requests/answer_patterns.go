package requests

import (
	"encoding/json"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// PatternList is a list of patterns that is encoded as objects. All versions of "ticketing support --hash-keys" hide
// a member called "pattern", but they would leave a list of strings readable.
type PatternList []string

type patternItem struct {
	Pattern string `json:"pattern"`
}

// MarshalJSON implements json.Marshaler.
func (l PatternList) MarshalJSON() ([]byte, error) {
	items := make([]patternItem, len(l))
	for i, pattern := range l {
		items[i].Pattern = pattern
	}
	return json.Marshal(items)
}

// UnmarshalJSON implements json.Unmarshaler.
func (l *PatternList) UnmarshalJSON(data []byte) error {
	var items []patternItem
	if err := safedecode.Records.JSON(data, &items); err != nil {
		return err
	}
	*l = make(PatternList, len(items))
	for i, item := range items {
		(*l)[i] = item.Pattern
	}
	return nil
}
