package client

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/ticketing-io/ticketing/core/wire"
)

// digestLength is the number of hexadecimal digits that KeyFor appends.
const digestLength = 32

var withoutSpaces = strings.NewReplacer(" ", "_", "\r", "_", "\n", "_")

// KeyFor returns a valid key for any name, such as "Nightly report". A valid key stays as it is. Any other name
// becomes its readable start and a hash, the same as in the other libraries.
func KeyFor(name string) string {
	if checkKey(name) == nil {
		return name
	}
	start := name[:min(len(name), wire.MaxKey-digestLength-1)]
	digest := sha256.Sum256([]byte(name))
	return withoutSpaces.Replace(strings.ToValidUTF8(start, "")) + "~" + hex.EncodeToString(digest[:digestLength/2])
}
