package lock

import "bytes"

// EntryLevel returns the feature level that a program must support to apply an encoded entry.
func EntryLevel(src []byte) uint32 {
	d := decoder{src: src}
	level := uint32(d.byte())
	var e Entry
	// The search saves decoding nearly all entries.
	if bytes.Contains(src, []byte{byte(KindLevel), 0, 0, 0}) && DecodeEntry(src, &e) == nil {
		for i := range e.Commands {
			level = max(level, e.Commands[i].Level)
		}
	}
	return level
}

// SnapshotLevel returns the feature level of a snapshot that starts with head, or 0 if head is too short.
func SnapshotLevel(head []byte) uint32 {
	d := decoder{src: head}
	d.take(len(snapshotMagic) + 1)
	return d.uint32()
}
