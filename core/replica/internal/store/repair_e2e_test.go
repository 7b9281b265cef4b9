//go:build e2e

package store

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
)

// After any failed disk operation, the log can be opened again. It has all acknowledged entries, accepts new
// ones, and keeps them over a power cut.
func TestLogRecoversFromEveryDiskFault(t *testing.T) {
	t.Parallel()
	const (
		seed    = 36
		changes = 16 // with this seed, they include every kind
	)
	total := 1
	for n := 0; n <= total; n++ {
		for i := range 12 {
			how := fault{done: i % 3, crash: i/3%2 == 1, power: i/6 == 1}
			disk := newFaultyDisk(t)
			if err := recoverFrom(disk, n, how, rand.New(rand.NewPCG(seed, 0)), changes); err != nil {
				t.Fatalf("seed %d, operation %d %s: %v", seed, n, how, err)
			}
			os.RemoveAll(disk.dir)
			if n == 0 { // no fault: this run counts the operations
				total = disk.ops
				break
			}
		}
	}
	t.Logf("%d operations", total)
}

// recoverFrom uses a log until the n-th operation fails, opens it again, and checks its contents. With n = 0,
// nothing fails.
func recoverFrom(disk *faultyDisk, n int, how fault, rng *rand.Rand, changes int) error {
	disk.arm(n, how)
	before, after := contents{}, contents{}
	log, err := disk.open()
	if err == nil {
		before, after, err = use(log, before, rng, changes)
		log.Close()
	}
	if n == 0 {
		return err
	}
	lose := func() {
		if how.power {
			disk.cutPower()
		}
	}
	lose()

	// The disk can also fail during the repair.
	disk.arm(1+n%8, how)
	if log, err := disk.open(); err == nil {
		log.Close()
	}
	lose()

	disk.arm(0, fault{})
	if log, err = disk.open(); err != nil {
		return fmt.Errorf("open the log again: %w", err)
	}
	if disk.torn && !how.power && thisBoot() != (bootID{}) {
		return errors.New("the tail counts as torn without a power cut")
	}
	shown, err := read(log)
	if err != nil {
		return err
	}
	if !maps.Equal(shown, before) && !maps.Equal(shown, after) {
		return fmt.Errorf("entries: got %v, want %v or %v", slices.Sorted(maps.Keys(shown)), slices.Sorted(maps.Keys(before)), slices.Sorted(maps.Keys(after)))
	}
	log.Close()
	disk.cutPower()

	if log, err = disk.open(); err != nil {
		return fmt.Errorf("open the log after a power cut: %w", err)
	}
	if lasting, err := read(log); err != nil || !maps.Equal(lasting, shown) {
		return fmt.Errorf("entries after a power cut: got %v, want %v: %w", slices.Sorted(maps.Keys(lasting)), slices.Sorted(maps.Keys(shown)), err)
	}
	want, _, err := use(log, shown, rng, changes)
	if err != nil {
		return fmt.Errorf("use the log again: %w", err)
	}
	log.Close()
	disk.cutPower()
	if log, err = disk.open(); err != nil {
		return fmt.Errorf("open the log for the last time: %w", err)
	}
	defer log.Close()
	if got, err := read(log); err != nil || !maps.Equal(got, want) {
		return fmt.Errorf("entries at the end: got %v, want %v: %w", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)), err)
	}
	return nil
}
