package history

import (
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/core/wire"
)

// tokensText returns the stored form of a list of tokens: decimal numbers with commas between them.
func tokensText(tokens wire.Tokens) string {
	var numbers []string
	for _, token := range tokens.List() {
		numbers = append(numbers, strconv.FormatUint(token, 10))
	}
	return strings.Join(numbers, ",")
}

// HeldTokens returns the fencing tokens of the locks that a waiter said it held, at most wire.MaxHolding. An empty list
// proves nothing, because not every client reports them.
func (e *Event) HeldTokens() (tokens []uint64) {
	if e.Holding == "" {
		return nil
	}
	for number := range strings.SplitSeq(e.Holding, ",") {
		token, err := strconv.ParseUint(number, 10, 64)
		if err == nil && len(tokens) < wire.MaxHolding {
			tokens = append(tokens, token)
		}
	}
	return tokens
}
