package lock

import (
	"bytes"
	"crypto/sha256"
	"fmt"
)

// VerifyBackup checks a snapshot without decoding it, and returns its format. That also works for later formats:
// all of them must start with snapshotMagic and their number, and end with the SHA-256 of the rest.
func VerifyBackup(data []byte) (format uint32, err error) {
	end := len(data) - sha256.Size
	hasHead := end > len(snapshotMagic) && bytes.HasPrefix(data, []byte(snapshotMagic))
	if !hasHead {
		return 0, fmt.Errorf("verify snapshot: head: %w", ErrCorrupt)
	}
	if sha256.Sum256(data[:end]) != [sha256.Size]byte(data[end:]) {
		return 0, fmt.Errorf("verify snapshot: checksum: %w", ErrCorrupt)
	}
	return uint32(data[len(snapshotMagic)]), nil
}
