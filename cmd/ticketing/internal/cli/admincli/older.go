package admincli

import (
	"errors"
	"strings"

	"github.com/ticketing-io/ticketing/admin/answer"
)

// IsUnknownParameter reports whether a request has failed because the server is too old for one of its parameters.
func IsUnknownParameter(err error) bool {
	p, ok := errors.AsType[*answer.Problem](err)
	return ok && p.Code == answer.BadRequest && strings.HasPrefix(p.Message, "unknown parameter")
}
