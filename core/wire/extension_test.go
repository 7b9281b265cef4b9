package wire

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"
)

type extensionVector struct {
	Name, Side, Hex, Kind, Failed, Error string
	ID                                   uint64
	DecodeOnly                           bool `json:"decode_only"`
	Fields                               struct {
		Key, Claim, Stamp, Trace, Code, Message string
		Token, Attempt, Level, Serving          uint64
		Lease, Wait, Minimum, Cooldown, Waited  time.Duration // in milliseconds

		Zone, Note, Holding, Holders                            string
		Period, Overdue                                         time.Duration
		PeriodEnd                                               uint64 `json:"period_end"`
		Start, Clock, Slots, Version, Job, Outcome, Exit, Count uint64

		Schedule                                   string
		Again, Scheduled, Tick, Expected, Conflict uint64
		LateAfter                                  time.Duration `json:"late_after"`
		NoOverdue                                  uint64        `json:"no_overdue"`
		SucceededAt                                uint64        `json:"succeeded_at"`
		SucceededBy                                string        `json:"succeeded_by"`
		SucceededFor                               uint64        `json:"succeeded_for"`
		SucceededAgain                             uint64        `json:"succeeded_again"`
		OtherPeriod                                time.Duration `json:"other_period"`
		OtherSchedule                              string        `json:"other_schedule"`
		OtherZone                                  string        `json:"other_zone"`
		OtherHolder                                string        `json:"other_holder"`

		By, Reason, Output string
		TraceState         string `json:"trace_state"`
		Stoppable, Stop    uint64
		WarnAfter          time.Duration `json:"warn_after"`
		AlertAfter         uint64        `json:"alert_after"`
		SkipPaused         uint64        `json:"skip_paused"`
		PausedUntil        uint64        `json:"paused_until"`

		Origin, Life, Generation uint64
		Age, Ago                 time.Duration
		Resent, Traced, Errored  uint64
		Span, Source             string

		File, Withdrawn, Label, Caveat     string
		Run, Unattended, Needless, Watched uint64
		BehindRun                          uint64 `json:"behind_run"`

		GaveUp   uint64 `json:"gave_up"`
		Idle     time.Duration
		InTime   uint64 `json:"in_time"`
		Loss     Loss
		LossTime time.Duration `json:"loss_time"`

		HeldBy  string        `json:"held_by"`
		HeldFor time.Duration `json:"held_for"`
		Reserve time.Duration
	}
}

func extensionVectors(t testing.TB) (list []extensionVector) {
	for _, name := range []string{"extension", "options", "schedule", "pause", "identity", "watch", "fleet", "span", "source", "loss", "loss_reason", "in_time", "blocker", "reserve"} {
		var more []extensionVector
		data, err := os.ReadFile("testdata/" + name + ".json")
		if err == nil {
			err = json.Unmarshal(data, &more)
		}
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, more...)
	}
	// options.json lists the outcome 6 as unknown, but it is valid. pause.json repeats the case with 7.
	return slices.DeleteFunc(list, func(v extensionVector) bool { return v.Name == "an unknown outcome" })
}

func (v *extensionVector) body() body {
	const ms = time.Millisecond
	f := v.Fields
	b := body{Op(v.Kind[0]), v.ID, f.Token, f.Key, Fields{
		Lease: f.Lease * ms, Wait: f.Wait * ms, Minimum: f.Minimum * ms, Cooldown: f.Cooldown * ms, Waited: f.Waited * ms,
		Attempt: f.Attempt, Level: f.Level, Serving: f.Serving == 1, Code: f.Code, Message: f.Message, TraceState: f.TraceState,
		Origin: f.Origin, Life: f.Life, Generation: f.Generation, Age: f.Age * ms, Ago: f.Ago * ms, Resent: f.Resent == 1,
	}}
	holding, _ := hex.DecodeString(f.Holding)
	holders, _ := hex.DecodeString(f.Holders)
	output, _ := hex.DecodeString(f.Output)
	b.Intervention = Intervention{Stop: f.Stop == 1, PausedUntil: f.PausedUntil, By: f.By, Reason: f.Reason}
	b.Options = Options{
		Stoppable: f.Stoppable == 1, SkipPaused: f.SkipPaused == 1, WarnAfter: f.WarnAfter * ms, AlertAfter: f.AlertAfter,
		Output: string(output),
		Period: f.Period * ms, Start: f.Start, PeriodEnd: f.PeriodEnd, Zone: f.Zone, Clock: f.Clock, Overdue: f.Overdue * ms,
		Job: f.Job == 1, Outcome: f.Outcome, Exit: f.Exit, Slots: f.Slots, Note: f.Note, Version: f.Version, Count: f.Count,
		Holders:  EncodeHolders(Holders(holders).List()),
		Schedule: f.Schedule, LateAfter: f.LateAfter * ms, Again: f.Again == 1, Scheduled: f.Scheduled == 1, NoOverdue: f.NoOverdue == 1,
	}
	b.JobInfo = JobInfo{
		Tick: f.Tick, SucceededAt: f.SucceededAt, SucceededBy: f.SucceededBy, SucceededFor: f.SucceededFor, Expected: f.Expected == 1,
		OtherPeriod: f.OtherPeriod * ms, OtherSchedule: f.OtherSchedule, OtherZone: f.OtherZone, OtherHolder: f.OtherHolder, Conflict: f.Conflict == 1,
		SucceededAgain: f.SucceededAgain == 1,
	}
	b.Run, b.Unattended, b.Needless, b.BehindRun = f.Run, f.Unattended == 1, f.Needless == 1, f.BehindRun == 1
	b.Declaration = Declaration{File: f.File, Watched: f.Watched == 1, Withdrawn: f.Withdrawn}
	for _, token := range Tokens(holding).List() {
		b.Holding = b.Holding.With(token)
	}
	hex.Decode(b.Claim[:], []byte(f.Claim))
	hex.Decode(b.Stamp[:], []byte(f.Stamp))
	hex.Decode(b.Trace[:], []byte(f.Trace))
	hex.Decode(b.Span[:], []byte(f.Span))
	b.Traced = f.Traced == 1
	b.GaveUp, b.Idle = f.GaveUp == 1, f.Idle*ms
	b.Loss, b.LossTime = f.Loss, f.LossTime*ms
	b.InTime = f.InTime == 1
	b.HeldBy, b.HeldFor, b.Reserve = f.HeldBy, f.HeldFor*ms, f.Reserve*ms
	b.Label, b.Caveat = f.Label, f.Caveat
	b.Source, b.Errored = f.Source, f.Errored == 1
	return b
}

func (b *body) append(dst []byte) []byte {
	return appendFrame(dst, b.op, b.id, b.token, b.key, &b.Fields)
}

// decodeExtended returns the extended frames of a stream that arrives in pieces of the given size.
func decodeExtended(data []byte, request bool, size int) (list []body, err error) {
	var requests RequestDecoder
	var replies ReplyDecoder
	requests.Extend()
	replies.Extend()
	for piece := range slices.Chunk(data, size) {
		requests.Feed(piece)
		for r, ok := requests.Next(); ok; r, ok = requests.Next() {
			if request && r.Ext != nil {
				list = append(list, body{r.Op, r.Owner, r.Token, r.Key, *r.Ext})
			}
		}
		replies.Feed(piece)
		for r, ok := replies.Next(); ok; r, ok = replies.Next() {
			if !request && r.Ext != nil {
				list = append(list, body{r.Op, r.Owner, r.Token, r.Text, *r.Ext})
			}
		}
	}
	if request {
		return list, requests.Err()
	}
	return list, replies.Err()
}

func TestExtensionVectors(t *testing.T) {
	for _, v := range extensionVectors(t) {
		frame, _ := hex.DecodeString(v.Hex)
		between := Request{Op: OpRelease, Token: 1, Key: "X"}.Append(nil)
		for _, size := range []int{1, 2, 7, ReadBuffer} {
			got, err := decodeExtended(slices.Concat(frame, between, frame), v.Side == "request", size)
			switch {
			case v.Error != "":
				if fmt.Sprint(err) != v.Error || len(got) > 0 {
					t.Errorf("%s: got %v, %v, want %s", v.Name, got, err, v.Error)
				}
			case err != nil || len(got) != 2 || got[0] != got[1]:
				t.Errorf("%s: got %v, %v, want the frame twice", v.Name, got, err)
			case v.Failed != "":
				if got[0].Code != v.Failed || got[0].id != v.ID {
					t.Errorf("%s: got %+v, want %s", v.Name, got[0], v.Failed)
				}
			case got[0] != v.body() || !v.DecodeOnly && !bytes.Equal(got[0].append(nil), frame):
				t.Errorf("%s: got %+v, encoded as %x", v.Name, got[0], got[0].append(nil))
			}
		}
	}
}

func TestExtendedFrameNeedsTheHello(t *testing.T) {
	var d RequestDecoder
	d.Feed(Request{Op: OpAcquire, Key: "k", Ext: &Fields{Lease: time.Second}}.Append(nil))
	if _, ok := d.Next(); ok || d.Err() != BadOp || !ValidName(Hello) {
		t.Errorf("got %v, want %v", d.Err(), BadOp)
	}
}

// The result doesn't depend on how the input is split, survives encoding, and has no lease above the limit.
func FuzzExtension(f *testing.F) {
	for _, v := range extensionVectors(f) {
		frame, _ := hex.DecodeString(v.Hex)
		f.Add(frame, v.Side == "request", uint8(2))
	}
	f.Fuzz(func(t *testing.T, data []byte, request bool, size uint8) {
		whole, err := decodeExtended(data, request, len(data)+1)
		if split, splitErr := decodeExtended(data, request, int(size)+1); err != splitErr || !slices.Equal(whole, split) {
			t.Fatalf("whole: %v, %v; split: %v, %v", whole, err, split, splitErr)
		}
		for _, b := range whole {
			if request && b.Code != "" {
				continue
			}
			again, err := decodeExtended(b.append(nil), request, ReadBuffer)
			if !slices.Equal(again, []body{b}) || b.Lease < 0 || b.Lease > MaxLease*time.Second {
				t.Errorf("%+v: decoded again as %+v, %v", b, again, err)
			}
		}
	})
}

// BenchmarkClaim encodes and decodes the usual extended acquire and its grant.
func BenchmarkClaim(b *testing.B) {
	var requests RequestDecoder
	var replies ReplyDecoder
	requests.Extend()
	replies.Extend()
	request := Request{Op: OpAcquire, Key: "order-42", Ext: &Fields{Lease: time.Second, Wait: time.Second, Claim: Claim{1}, Attempt: 1}}
	reply := Reply{Op: OpAcquire, Text: "order-42", Token: 1, Ext: &Fields{}}
	buf := make([]byte, 0, MaxBody)
	for b.Loop() {
		requests.Feed(request.Append(buf))
		requests.Next()
		replies.Feed(reply.Append(buf))
		replies.Next()
	}
}
