package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// A pause is the stall that every test outside the timing lane must survive. The gap is the time between two pauses.
const pauseLength, pauseGap = 2 * time.Second, 3 * time.Second

// startPauses freezes one random test process after another, if the options ask for that.
func (r *report) startPauses() (stop func()) {
	if !r.options.pauses {
		return func() {}
	}
	// An interrupted run must not leave a process frozen.
	interrupted, restoreSignals := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	ctx, cancel := context.WithCancel(interrupted)
	var wg sync.WaitGroup
	wg.Go(func() {
		defer restoreSignals()
		err := r.pauseUntilDone(ctx)
		if interrupted.Err() != nil {
			os.Exit(1)
		}
		if err != nil {
			r.fail("pause test processes, which needs root and cgroup v2: " + err.Error())
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

// pauseUntilDone uses a control group's freezer. Unlike SIGSTOP, that is invisible to a process's parent, and can't thaw
// a process that a test has stopped.
func (r *report) pauseUntilDone(ctx context.Context) error {
	home, err := controlGroup(os.Getpid())
	if err != nil {
		return err
	}
	freezer, err := os.MkdirTemp(home, "runtests-")
	if err != nil {
		return err
	}
	defer os.Remove(freezer)
	err = os.WriteFile(filepath.Join(freezer, "cgroup.freeze"), []byte("1"), 0)
	if err != nil {
		return err
	}

	count := 0
	for wait(ctx, pauseGap) {
		candidates := testProcesses(os.Getpid(), false)
		if len(candidates) == 0 {
			continue
		}
		pid := candidates[rand.N(len(candidates))]
		name := programOf(pid)
		group, _ := controlGroup(pid)
		if group != home { // it is in a container, or has ended
			continue
		}
		err = moveTo(freezer, strconv.Itoa(pid))
		if errors.Is(err, syscall.ESRCH) {
			continue
		}
		if err != nil {
			return err
		}
		count++
		r.print(fmt.Sprintf("%s paused %s, process %d\n", time.Now().Format(time.TimeOnly), name, pid))
		wait(ctx, pauseLength)
		frozen, err := os.ReadFile(filepath.Join(freezer, "cgroup.procs")) // also has a child that was just starting
		if err != nil {
			return err
		}
		for member := range strings.FieldsSeq(string(frozen)) {
			_ = moveTo(home, member) // a test may have killed it
		}
	}
	r.print(fmt.Sprintln("Pauses in all:", count))
	return nil
}

// wait reports whether the time has passed before the context ended.
func wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

func moveTo(group, pid string) error {
	return os.WriteFile(filepath.Join(group, "cgroup.procs"), []byte(pid), 0)
}

var (
	groupMount = regexp.MustCompile(`(?m)^\S+ (\S+) cgroup2 `)
	groupPath  = regexp.MustCompile(`(?m)^0::(.*)$`)
)

// controlGroup returns the directory of a process's control group.
func controlGroup(pid int) (string, error) {
	mounts, _ := os.ReadFile("/proc/self/mounts")
	groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	mount, group := groupMount.FindSubmatch(mounts), groupPath.FindSubmatch(groups)
	if mount == nil || group == nil {
		return "", errors.New("found no control group")
	}
	return filepath.Join(string(mount[1]), string(group[1])), nil
}

// testProgram matches the paths of Go's and Rust's test programs.
var testProgram = regexp.MustCompile(`\.test$|/target/debug/deps/`)

// testProcesses returns the test programs below a process, and all processes that those have started.
func testProcesses(pid int, isInTest bool) (found []int) {
	isInTest = isInTest || pid != os.Getpid() && testProgram.MatchString(programOf(pid))
	if isInTest {
		found = append(found, pid)
	}
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		children, _ := os.ReadFile(list) // threads come and go
		for child := range strings.FieldsSeq(string(children)) {
			number, _ := strconv.Atoi(child)
			found = append(found, testProcesses(number, isInTest)...)
		}
	}
	return found
}

func programOf(pid int) string {
	program, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
	return program
}
