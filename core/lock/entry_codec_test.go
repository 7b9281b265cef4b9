package lock

import (
	"bytes"
	"encoding/hex"
	"errors"
	"math"
	"os"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"
)

// testEntry returns an entry with all kinds of commands and all fields.
func testEntry() Entry {
	return Entry{First: 1_700_000_000_000_000, Epoch: 7, Elapsed: 90 * time.Second, Commands: []Command{
		{Kind: KindGrant, Key: "order-42", Owner: math.MaxUint64, Lease: 30 * time.Second, Holder: Holder{Name: "cron", Addr: "db1:999"}},
		{Kind: KindGrant, Key: "é", Lease: 1},
		{Kind: KindRelease, Key: "order-41", Token: 1_700_000_000_000_001},
		{Kind: KindRenew, Key: "order-42", Token: 1_700_000_000_000_000, Lease: 40 * time.Second},
		{Kind: KindMember, Member: &Member{ID: "n1", Client: "n1.example:5225", Admin: "n1.example:5280"}},
		{Kind: KindMember, Member: &Member{ID: "n2", Removed: true}},
		{Kind: KindLevel, Level: 1},
	}}
}

// golden returns the decoded hex file. Released versions wrote these bytes into logs and
// snapshots, so the files never change. A new format gets a new file.
func golden(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	b, err := hex.DecodeString(strings.Join(strings.Fields(string(text)), ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Later versions must read the entries of this version, and write them for followers that
// are not upgraded yet.
func TestEntryFormatIsStable(t *testing.T) {
	want := golden(t, "entry_v1.hex")
	e := testEntry()
	if got := AppendEntry(nil, &e); !bytes.Equal(got, want) {
		t.Errorf("encoded entry: got\n%x, want\n%x", got, want)
	}
	var read Entry
	if err := DecodeEntry(want, &read); err != nil || !reflect.DeepEqual(read, e) {
		t.Errorf("decoded entry: got %+v, %v, want %+v", read, err, e)
	}
}

var recoveryEntry = Entry{First: 1, Commands: []Command{
	{Kind: KindRecover, Recovery: &Recovery{Grace: 2, Jump: 3, Skipped: 4}},
	{Kind: KindStage, Part: "ab"},
	{Kind: KindRestore, Recovery: &Recovery{Grace: 5, Jump: 6, Skipped: 7}},
}}

func TestSecondEntryFormatIsStable(t *testing.T) {
	want := golden(t, "entry_v2.hex")
	if got := AppendEntry(nil, &recoveryEntry); !bytes.Equal(got, want) {
		t.Errorf("encoded entry: got\n%x, want\n%x", got, want)
	}
	var read Entry
	if err := DecodeEntry(want, &read); err != nil || !reflect.DeepEqual(read, recoveryEntry) {
		t.Errorf("decoded entry: got %+v, %v, want %+v", read, err, recoveryEntry)
	}
}

func TestDecodedEntrySharesNoMemory(t *testing.T) {
	full, other := testEntry(), Entry{Epoch: 7, Commands: []Command{{Kind: KindRelease, Key: "b", Token: 1}, {Kind: KindGrant, Key: "c", Lease: 1}}}
	src := AppendEntry([]byte("before"), &full)[len("before"):]
	var e Entry
	if err := DecodeEntry(src, &e); err != nil {
		t.Fatal(err)
	}
	clear(src)
	if !reflect.DeepEqual(e, full) {
		t.Errorf("after overwriting the source: got %+v, want %+v", e, full)
	}
	if err := DecodeEntry(AppendEntry(nil, &other), &e); err != nil || !reflect.DeepEqual(e, other) {
		t.Errorf("after decoding another entry: got %+v, %v, want %+v", e, err, other)
	}
}

// A node that can't decode a committed entry must stop. The error tells the operator
// whether the data is corrupt or the node needs an upgrade.
func TestDecodeEntryRejectsInvalidData(t *testing.T) {
	head := AppendEntry(nil, &Entry{})
	head = head[:len(head)-4]
	with := func(count byte, commands string) []byte {
		return append(append(bytes.Clone(head), 0, 0, 0, count), commands...)
	}
	zeros := strings.Repeat("\x00", 8)
	grant := func(key, lease, holder string) []byte { return with(1, "\x01"+key+zeros+lease+holder) }
	for name, c := range map[string]struct {
		src  []byte
		want error
	}{
		"empty":                     {nil, ErrCorrupt},
		"form 0":                    {[]byte{0}, ErrCorrupt},
		"a later form":              {[]byte{Level + 1}, ErrTooNew},
		"no commands":               {with(0, ""), nil},
		"a negative time":           {bytes.Replace(with(0, ""), []byte(zeros+zeros+"\x00"), []byte(zeros+zeros+"\x80"), 1), ErrCorrupt},
		"missing commands":          {with(1, ""), ErrCorrupt},
		"trailing data":             {with(0, "x"), ErrCorrupt},
		"kind 0":                    {with(1, "\x00\x00\x00\x00\x00"), ErrCorrupt},
		"a later kind":              {with(1, "\x7f\x00\x00\x00\x00"), ErrTooNew},
		"a later kind at the end":   {with(2, "\x05\x00\x00\x00\x01\x7f????"), ErrTooNew},
		"a kind above its format":   {with(1, "\x06"+zeros+zeros+zeros), ErrCorrupt},
		"a known level":             {with(1, "\x05\x00\x00\x00\x01"), nil},
		"a later level":             {with(1, "\x05\x00\x00\x00\x7f"), ErrTooNew},
		"a grant":                   {grant("\x01a", zeros, "\x00\x00"), nil},
		"the longest key":           {grant("\x80"+strings.Repeat("k", MaxKey), zeros, "\x00\x00"), nil},
		"a longer key":              {grant("\x81"+strings.Repeat("k", MaxKey+1), zeros, "\x00\x00"), ErrCorrupt},
		"the longest holder":        {grant("\x01a", zeros, "\x80\x40"+strings.Repeat("h", MaxHolderName+MaxHolderAddr)), nil},
		"a longer name":             {grant("\x01a", zeros, "\x81\x00"+strings.Repeat("h", MaxHolderName+1)), ErrCorrupt},
		"a longer address":          {grant("\x01a", zeros, "\x00\x41"+strings.Repeat("h", MaxHolderAddr+1)), ErrCorrupt},
		"a holder cut short":        {grant("\x01a", zeros, "\x01\x01h"), ErrCorrupt},
		"a lease of 200 years":      {grant("\x01a", "\x60"+zeros[1:], "\x00\x00"), ErrCorrupt},
		"a renewal":                 {with(1, "\x03\x01a"+zeros+zeros), nil},
		"a renewal by 200 years":    {with(1, "\x03\x01a"+zeros+"\x60"+zeros[1:]), ErrCorrupt},
		"a member with removed = 2": {with(1, "\x04\x02\x00\x01n\x00\x00\x00\x00"), ErrCorrupt},
		"a member cut short":        {with(1, "\x04\x00\x00\x01n\x00\x00\x00"), ErrCorrupt},
	} {
		t.Run(name, func(t *testing.T) {
			if err := DecodeEntry(c.src, &Entry{}); !errors.Is(err, c.want) {
				t.Errorf("decoding %x: got %v, want %v", c.src, err, c.want)
			}
		})
	}
	full := testEntry()
	src := AppendEntry(nil, &full)
	for n := range src {
		if err := DecodeEntry(src[:n], &Entry{}); !errors.Is(err, ErrCorrupt) {
			t.Errorf("truncated to %d bytes: got %v, want %v", n, err, ErrCorrupt)
		}
	}
}

// An entry that no node can decode must never get into the log.
func TestAppendEntryPanicsOnInvalidEntries(t *testing.T) {
	for name, e := range map[string]Entry{
		"negative time":   {Elapsed: -1},
		"no kind":         {Commands: []Command{{}}},
		"unknown kind":    {Commands: []Command{{Kind: lastKind + 1}}},
		"unknown level":   {Commands: []Command{{Kind: KindLevel, Level: Level + 1}}},
		"long key":        {Commands: []Command{{Kind: KindRelease, Key: strings.Repeat("k", MaxKey+1)}}},
		"long name":       {Commands: []Command{{Kind: KindGrant, Key: "a", Holder: Holder{Name: strings.Repeat("h", MaxHolderName+1)}}}},
		"long address":    {Commands: []Command{{Kind: KindGrant, Key: "a", Holder: Holder{Addr: strings.Repeat("h", MaxHolderAddr+1)}}}},
		"endless renewal": {Commands: []Command{{Kind: KindRenew, Key: "a", Lease: math.MaxInt64}}},
		"negative lease":  {Commands: []Command{{Kind: KindGrant, Key: "a", Lease: -1}}},
		"endless lease":   {Commands: []Command{{Kind: KindGrant, Key: "a", Lease: math.MaxInt64}}},
		"no member":       {Commands: []Command{{Kind: KindMember}}},
		"member too long": {Commands: []Command{{Kind: KindMember, Member: &Member{ID: strings.Repeat("n", 1<<16)}}}},
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("AppendEntry did not panic")
				}
			}()
			AppendEntry(nil, &e)
		})
	}
}

// allocated returns how many bytes f allocates.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// An entry that claims four billion commands must not make the decoder allocate memory for
// them.
func TestDecodeEntryIgnoresClaimedCounts(t *testing.T) {
	src := AppendEntry(nil, &Entry{})
	copy(src[len(src)-4:], "\xff\xff\xff\xff")
	var err error
	if n := allocated(func() { err = DecodeEntry(src, &Entry{}) }); n > 64<<10 || !errors.Is(err, ErrCorrupt) {
		t.Errorf("allocated %d bytes, error %v, want at most 64 KiB and %v", n, err, ErrCorrupt)
	}
}

// Every node decodes every command, so a reused entry allocates only keys, holders and
// members.
func TestDecodeEntryAllocatesOnlyStrings(t *testing.T) {
	e := Entry{Epoch: 1, Commands: []Command{
		{Kind: KindRelease, Key: "order-41", Token: 1},
		{Kind: KindGrant, Key: "order-42", Lease: 1, Holder: Holder{Name: "cron", Addr: "db1:999"}},
		{Kind: KindGrant, Key: "order-43", Lease: 1},
	}}
	src := AppendEntry(nil, &e)
	var err error
	if n := testing.AllocsPerRun(100, func() { err = DecodeEntry(src, &e) }); n != 4 || err != nil {
		t.Errorf("got %v allocations, error %v, want 4: 3 keys and a holder", n, err)
	}
}

// Decoding never panics, and encoding the decoded entry returns the same bytes.
func FuzzDecodeEntry(f *testing.F) {
	full := testEntry()
	f.Add(AppendEntry(nil, &full))
	f.Add(AppendEntry(nil, &Entry{}))
	f.Add([]byte{2, 0})
	f.Add(AppendEntry(nil, &recoveryEntry))
	f.Add(AppendEntry(nil, &claimEntry))
	f.Add(AppendEntry(nil, &jobEntry))
	f.Add(AppendEntry(nil, &shareEntry))
	f.Add(AppendEntry(nil, &planEntry))
	f.Add(AppendEntry(nil, pauseEntry()))
	var e Entry
	f.Fuzz(func(t *testing.T, src []byte) {
		err := DecodeEntry(src, &e)
		switch {
		case err == nil:
			if again := AppendEntry(nil, &e); !bytes.Equal(again, src) {
				t.Errorf("encoded again: got %x, want %x", again, src)
			}
			m := New()
			m.Apply(&e, &Outcome{})
			decoded(t, encoded(t, m))
		case !errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrTooNew):
			t.Errorf("got error %v, want ErrCorrupt or ErrTooNew", err)
		}
	})
}
