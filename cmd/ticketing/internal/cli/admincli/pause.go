package admincli

import (
	"fmt"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// PauseMillis returns the length of a pause as the field of an action.
func PauseMillis(flag string, length time.Duration) (string, error) {
	if length < time.Millisecond || length > lock.MaxPause {
		return "", fmt.Errorf("invalid %s: a pause must be longer than 0 and at most 30d", flag)
	}
	return strconv.FormatInt(length.Milliseconds(), 10), nil
}
