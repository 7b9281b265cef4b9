package service

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

type lastAnswer struct{ a Answer }

func (l *lastAnswer) Deliver(a Answer)      { l.a = a }
func (l *lastAnswer) Flush()                {}
func (l *lastAnswer) Leader(string)         {}
func (l *lastAnswer) End(EndReason, string) {}

// BenchmarkAcquireRelease measures an acquire of a free key and its release.
func BenchmarkAcquireRelease(b *testing.B) { benchmarkPair(b, true) }

// BenchmarkPairThroughQueue measures the same without the fast path, so both requests go through seal and settle.
func BenchmarkPairThroughQueue(b *testing.B) { benchmarkPair(b, false) }

func benchmarkPair(b *testing.B, atOnce bool) {
	s := New(local.New(1), Config{Limits: DefaultLimits()})
	defer s.Close()
	s.immediate = atOnce
	var sink lastAnswer
	c := s.Open(&sink, lock.Holder{})
	b.ReportAllocs()
	for b.Loop() {
		s.Acquire(c, Acquire{Key: "order-42", Owner: 7, Wait: 5 * time.Second, Lease: 30 * time.Second})
		s.Release(c, "order-42", sink.a.Token)
	}
}

// BenchmarkClaimRelease is BenchmarkAcquireRelease with a new claim for each acquire.
func BenchmarkClaimRelease(b *testing.B) {
	s := New(local.New(1), Config{Limits: DefaultLimits()})
	defer s.Close()
	var sink lastAnswer
	c := s.Open(&sink, lock.Holder{})
	s.Extend(c)
	x := wire.Fields{Attempt: 1}
	b.ReportAllocs()
	for i := uint64(1); b.Loop(); i++ {
		binary.BigEndian.PutUint64(x.Claim[:], i)
		s.Acquire(c, Acquire{Key: "order-42", Owner: 7, Wait: 5 * time.Second, Lease: 30 * time.Second, Ext: &x})
		s.Release(c, "order-42", sink.a.Token)
	}
}

// BenchmarkHandOver measures a release that grants the key to the next of 1,000 waiters, and an
// acquire that joins the queue.
func BenchmarkHandOver(b *testing.B) {
	s := New(local.New(1), Config{Limits: DefaultLimits()})
	defer s.Close()
	var sink lastAnswer
	c := s.Open(&sink, lock.Holder{})
	acquire := func() {
		s.Acquire(c, Acquire{Key: "order-42", Owner: 7, Wait: 255 * time.Second, Lease: 250 * time.Second})
	}
	for range 1000 {
		acquire()
	}
	token := sink.a.Token
	b.ReportAllocs()
	for b.Loop() {
		s.Release(c, "order-42", token)
		token++
		acquire()
	}
	if sink.a.Token != token {
		b.Fatalf("last token: got %d, want %d", sink.a.Token, token)
	}
}

// BenchmarkCancel measures an acquire that joins a queue and a cancel, with 10,000 waiters of the
// same session, key and owner.
func BenchmarkCancel(b *testing.B) {
	limits := DefaultLimits()
	limits.WaitersPerKey = limits.Waiters
	s := New(local.New(1), Config{Limits: limits})
	defer s.Close()
	c := s.Open(&lastAnswer{}, lock.Holder{})
	acquire := func() {
		s.Acquire(c, Acquire{Key: "order-42", Owner: 7, Wait: 255 * time.Second, Lease: 250 * time.Second})
	}
	for range 10_000 {
		acquire()
	}
	b.ReportAllocs()
	for b.Loop() {
		acquire()
		s.Cancel(c, "order-42", 7)
	}
}
