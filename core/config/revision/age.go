package revision

import (
	"fmt"
	"strings"
	"time"
)

// Two files beside ticketing.toml tell a server with an empty data directory that it may have served before.
const (
	// MadeFile has the time at which a node's installer, user data or volume was made. For containers, it is the time
	// at which the node was added to the bundle.
	MadeFile = "made-at"
	// ServedFile is empty when it is installed. The server writes a line into it when it first serves.
	ServedFile = "has-served"
)

// EncodeMade returns the content of MadeFile.
func EncodeMade(at time.Time) []byte { return []byte(at.UTC().Format(time.RFC3339) + "\n") }

// ParseMade reads the content of MadeFile.
func ParseMade(data []byte) (time.Time, error) {
	at, err := time.Parse(time.RFC3339, strings.TrimSpace(string(data)))
	if err != nil {
		return time.Time{}, fmt.Errorf("%s: invalid time %.40q", MadeFile, data)
	}
	return at, nil
}
