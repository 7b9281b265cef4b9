package store

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// frame returns a frame with the given number of bytes after its header.
func frame(kind uint8, length int) []byte {
	header := le.AppendUint32(le.AppendUint32(nil, uint32(kind)), uint32(length))
	return append(header, bytes.Repeat([]byte("x"), length)...)
}

// evidence is what a start knows about the end of a log.
type evidence struct {
	scan
	mark     mark
	marked   bool
	term     []byte
	segments int      // in the list
	files    []uint64 // IDs of other segments on the disk
	snapshot uint64
}

// evidenceStore is the metadata of evidence.
type evidenceStore struct {
	types.MetaStore
	e evidence
}

func (s evidenceStore) GetStable([]byte) ([]byte, error) { return s.e.term, nil }

func (s evidenceStore) Load(string) (types.PersistentState, error) {
	return types.PersistentState{Segments: make([]types.SegmentInfo, s.e.segments)}, nil
}

// damage stands for ErrDamaged in a list of losses.
const damage Loss = -1

func (e evidence) judge(t *testing.T) Loss {
	dir := t.TempDir()
	for _, id := range e.files {
		check(os.WriteFile(filepath.Join(dir, segment.FileName(types.SegmentInfo{ID: id})), nil, 0o600))
	}
	l := logFiles{dir: dir, meta: evidenceStore{e: e}, mark: &markFile{mark: e.mark}, marked: e.marked, snapshot: e.snapshot}
	loss, err := l.judgeTail(e.scan)
	if errors.Is(err, ErrDamaged) {
		return damage
	}
	check(err)
	return loss
}

// Each verdict is the mildest that the evidence proves.
func TestWhatTheEndOfALogMayHaveLost(t *testing.T) {
	if thisBoot() == (bootID{}) {
		t.Skip("needs a boot ID")
	}
	const end = 200 // of the valid batches
	type fact func(e *evidence)
	var (
		// How the last run has ended. Without one of these, it was a power cut.
		killed fact = func(e *evidence) { e.mark.Boot = thisBoot() }
		closed fact = func(e *evidence) { e.mark.Closed = true }
		older  fact = func(e *evidence) { e.marked = false }
		noMark fact = func(e *evidence) { e.mark, e.marked = mark{}, false }

		// What the mark has. Without one of these, it is the last valid batch.
		markBehind    fact = func(e *evidence) { e.mark.Batch.Start, e.mark.Batch.End = 0, 100 }
		markAhead     fact = func(e *evidence) { e.mark.Batch.Start, e.mark.Batch.End = e.last.end, e.last.end+100 }
		markElsewhere fact = func(e *evidence) { e.mark.Batch.Segment-- }

		// What the file has.
		halfBatch fact = func(e *evidence) { e.data = append(e.data, frame(segment.FrameEntry, 2*sectorSize)...)[:2*sectorSize] }
		truncated fact = func(e *evidence) { e.size = e.used() }
		full      fact = func(e *evidence) { e.size, e.SizeLimit = e.used(), uint32(e.used()) }
		empty     fact = func(e *evidence) { e.data, e.last = nil, batch{} }
		missing   fact = func(e *evidence) { e.data, e.last, e.size, e.missing = nil, batch{}, 0, true }

		// The rest of the directory.
		firstEver   fact = func(e *evidence) { e.ID, e.BaseIndex, e.segments, e.files = 0, 1, 1, nil }
		noTerm      fact = func(e *evidence) { e.term = nil }
		laterFile   fact = func(e *evidence) { e.files = append(e.files, e.ID+1) }
		onlySegment fact = func(e *evidence) { e.segments, e.snapshot = 1, e.BaseIndex-1 }
		oldSnapshot fact = func(e *evidence) { e.snapshot-- }
	)
	for name, c := range map[string]struct {
		facts []fact
		want  Loss
	}{
		"a power cut between batches":                   {nil, NoLoss},
		"a power cut in a batch":                        {[]fact{halfBatch}, UnsyncedBatch},
		"a power cut in the first batch":                {[]fact{empty, halfBatch, markElsewhere}, NoLoss},
		"a power cut before the file had its size":      {[]fact{empty, truncated, markElsewhere}, NoLoss},
		"a power cut in a batch that extends the file":  {[]fact{halfBatch, full}, UnsyncedBatch},
		"a power cut, and the mark's batch is blank":    {[]fact{markAhead}, LastBatch},
		"a power cut, and the first batch is blank":     {[]fact{empty, markAhead}, LastBatch},
		"a power cut, and the only batch is cut off":    {[]fact{empty, markAhead, truncated}, damage},
		"a kill, and the mark's batch is half there":    {[]fact{killed, markAhead, halfBatch}, LastBatch},
		"a kill, and the mark's batch is cut off":       {[]fact{killed, markAhead, truncated}, LastBatch},
		"a kill, and the only batch is deleted":         {[]fact{killed, missing, markAhead}, damage},
		"a kill, and batches that the mark lacks":       {[]fact{killed, markBehind, halfBatch}, LastBatch},
		"a failed write, a stop, and a reboot":          {[]fact{closed, halfBatch}, NoLoss},
		"a stop, and batches that the mark lacks":       {[]fact{closed, markBehind, halfBatch}, LastBatch},
		"an older version, after a stop":                {[]fact{closed, older, halfBatch}, LastBatch},
		"an older version, and a file without its size": {[]fact{noMark, empty, truncated}, LastSegment},
		"an older version, and a file that is cut off":  {[]fact{noMark, truncated}, damage},
		"an older version, and its first file is gone":  {[]fact{noMark, firstEver, missing}, damage},
		"an older version, before it had a term":        {[]fact{noMark, firstEver, missing, noTerm}, LastSegment},
		"an older version, after a start of this one":   {[]fact{older, firstEver, missing}, LastSegment},
		"an older version, and a file before another":   {[]fact{noMark, missing, laterFile}, damage},
		"an older version, and its last file is gone":   {[]fact{noMark, missing}, LastSegment},
		"an older version has begun a segment":          {[]fact{noMark, empty}, NoLoss},
		"an older version has installed a snapshot":     {[]fact{noMark, empty, onlySegment}, NoLoss},
		"an older version has cleared a newer entry":    {[]fact{noMark, empty, onlySegment, oldSnapshot}, LastSegment},
		"an older version has filled the log again":     {[]fact{noMark, onlySegment, oldSnapshot}, NoLoss},
	} {
		e := evidence{
			scan:   scan{SegmentInfo: types.SegmentInfo{ID: 5, BaseIndex: 50, SizeLimit: testSegment}, size: testSegment},
			mark:   mark{Batch: extent{5, 100, end}, Boot: bootID{1}, Transaction: 9},
			marked: true, term: []byte{2}, segments: 2, files: []uint64{4},
		}
		e.data, e.last = bytes.Repeat([]byte("x"), end), batch{start: 100, end: end}
		for _, apply := range c.facts {
			apply(&e)
		}
		if got := e.judge(t); got != c.want {
			t.Errorf("%s: got loss %d, want %d", name, got, c.want)
		}
	}
}

func TestOnlyABlankSectorWithinABatchShowsAPowerCut(t *testing.T) {
	const start = 104
	// upTo returns a frame of a batch at start that ends at an offset.
	upTo := func(kind uint8, end int) []byte { return frame(kind, end-start-frameHeaderLen) }
	blank := func(n int) []byte { return make([]byte, n) }
	entry, commit := upTo(segment.FrameEntry, 3*sectorSize), frame(segment.FrameCommit, 0)
	within := func(from, to int) []byte {
		return slices.Concat(entry[:from-start], blank(to-from), entry[to-start:], commit)
	}
	for name, c := range map[string]struct {
		batch []byte
		want  bool
	}{
		"a blank sector":              {within(sectorSize, 2*sectorSize), true},
		"a blank commit frame":        {entry, true},
		"a blank sector in the index": {upTo(segment.FrameIndex, 3*sectorSize)[:sectorSize-start], true},
		"half a blank sector":         {within(sectorSize, sectorSize+sectorSize/2), false},
		"zeros across two sectors":    {within(start+sectorSize, start+2*sectorSize), false},
		"half a frame header":         {entry[:frameHeaderLen/2], false},
		"a blank frame header":        {slices.Concat(blank(frameHeaderLen), entry[:sectorSize-start-frameHeaderLen]), false},
		"a blank sector in the next batch": {
			slices.Concat(upTo(segment.FrameEntry, 400), commit, entry[:sectorSize-400-frameHeaderLen]), false,
		},
	} {
		if got := cutByPower(append(bytes.Repeat([]byte("x"), start), c.batch...), start); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
	first := slices.Concat(segmentHeader(types.SegmentInfo{BaseIndex: 1}), entry)[:sectorSize]
	if !cutByPower(first, 0) {
		t.Error("the header of the segment was taken for a frame")
	}
}
