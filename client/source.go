package client

import (
	"path"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// siteDepth is how many frames are searched for the callers of an application's own lock wrapper.
	siteDepth = 16
	// sourceFiles is how many files a source names at most.
	sourceFiles = 3
)

// callSite says where the user's code has acquired a lock. It may be zero. Only a renewal pays for turning it into text.
type callSite struct {
	stack *[siteDepth]uintptr // the innermost call first; nil if the stack wasn't unwound
	work  uintptr             // replaces the stack: the function that runs under the lock
}

// unwind returns the call site of the exported method that calls it.
func unwind() callSite {
	const ownFrames = 3 // runtime.Callers, this function and that method
	stack := new([siteDepth]uintptr)
	runtime.Callers(ownFrames, stack[:])
	return callSite{stack: stack}
}

// Unwinding the stack would add a tenth to the CPU time of a busy broker's locks. So after a burst of siteBurst calls,
// only one call per siteInterval does it.
const (
	siteInterval = 2 * time.Millisecond
	siteBurst    = 100
)

// siteBudget limits how often a broker unwinds the stack. Simultaneous calls can exceed it slightly.
type siteBudget struct{ spentUntil atomic.Int64 }

// take reports whether a call may unwind its stack, and counts it if so.
func (s *siteBudget) take(now time.Duration) bool {
	next := max(time.Duration(s.spentUntil.Load()), now) + siteInterval
	if next > now+siteBurst*siteInterval {
		return false
	}
	s.spentUntil.Store(int64(next))
	return true
}

// source returns a text such as "locking.go:4 from orders.go:42", or "".
func (s callSite) source() string {
	counters := []uintptr{s.work}
	if s.stack != nil {
		counters = s.stack[:]
	}
	frames := runtime.CallersFrames(counters)
	frame, more := frames.Next()
	isUsers := path.Ext(frame.File) == ".go" && frame.Function != "runtime.goexit" // as after "go broker.Hold(...)"
	if !isUsers {
		return ""
	}

	text, files := lineOf(&frame), []string{frame.File}
	for more && len(files) < sourceFiles {
		frame, more = frames.Next()
		if !isOfApplication(&frame) || slices.Contains(files, frame.File) {
			continue
		}
		longer := text + " from " + lineOf(&frame)
		if len(longer) > wire.MaxSource {
			break
		}
		text, files = longer, append(files, frame.File)
	}
	return text[max(0, len(text)-wire.MaxSource):]
}

func lineOf(frame *runtime.Frame) string {
	return path.Base(frame.File) + ":" + strconv.Itoa(frame.Line)
}

// isOfApplication reports whether a frame belongs neither to this package nor to the standard library.
func isOfApplication(frame *runtime.Frame) bool {
	return path.Ext(frame.File) == ".go" && path.Dir(frame.File) != ownDirectory() && !isStandard(frame.Function, mainModule())
}

// isStandard reports whether a function is in the standard library. Only its import paths, and sometimes those of the main
// module, begin without a domain.
func isStandard(function, mainModule string) bool {
	first, _, hasSlash := strings.Cut(function, "/")
	if !hasSlash {
		first, _, _ = strings.Cut(function, ".")
	}
	firstOfMain, _, _ := strings.Cut(mainModule, "/")
	return !strings.Contains(first, ".") && first != "main" && first != firstOfMain
}

var ownDirectory = sync.OnceValue(func() string {
	_, file, _, _ := runtime.Caller(0)
	return path.Dir(file)
})

var mainModule = sync.OnceValue(func() string {
	info, known := debug.ReadBuildInfo()
	if !known {
		return ""
	}
	return info.Main.Path
})
