//go:build !linux

package store

import "github.com/hashicorp/raft-wal/types"

// available returns false: the free space is unknown on this system.
func available(string) (bytes uint64, ok bool) { return 0, false }

// thisBoot returns zero: each crash counts as a power cut on this system.
func thisBoot() (id bootID) { return id }

// withDataSync returns f: each sync is a complete one on this system.
func withDataSync(f types.WritableFile) types.WritableFile { return f }
