package inspectcmd

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"os"

	"github.com/google/pprof/profile"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// writePprof writes a profile for go tool pprof. It replaces the file, as Go's own tools do.
func writePprof(name string, c *apitypes.Contention) error {
	var data bytes.Buffer
	err := pprofOf(c).Write(&data)
	if err == nil {
		err = os.WriteFile(name, data.Bytes(), 0o600)
	}
	if err != nil {
		return fmt.Errorf("cannot write the profile: %w", err)
	}
	return nil
}

// pprofOf converts a profile. A stack runs from the namespace over the keys and the waiter to the cause. So the
// causes have the flat times, as the holders of a mutex have in Go's own profile.
func pprofOf(c *apitypes.Contention) *profile.Profile {
	const microseconds, count = "microseconds", "count"
	server := &profile.Mapping{ID: 1, File: "ticketing", HasFunctions: true}
	p := &profile.Profile{
		SampleType: []*profile.ValueType{
			{Type: "wait", Unit: microseconds}, {Type: "waits", Unit: count}, {Type: "timeouts", Unit: count},
			{Type: "hold", Unit: microseconds}, {Type: "holds", Unit: count}, {Type: "standby", Unit: microseconds},
		},
		DefaultSampleType: "wait", Mapping: []*profile.Mapping{server},
		TimeNanos: c.From.Duration().Nanoseconds(), DurationNanos: (c.To - c.From).Duration().Nanoseconds(),
	}
	frames := map[string]*profile.Location{}
	frame := func(name string) *profile.Location {
		if frames[name] == nil {
			f := &profile.Function{ID: uint64(len(frames) + 1), Name: name}
			frames[name] = &profile.Location{ID: f.ID, Mapping: server, Line: []profile.Line{{Function: f}}}
			p.Function, p.Location = append(p.Function, f), append(p.Location, frames[name])
		}
		return frames[name]
	}
	add := func(r *apitypes.ContentionRow, withWaiter bool, values ...int64) {
		cause := causeName(r)
		if r.Cause == "holder" {
			cause = "holder " + cause
		}
		stack := []*profile.Location{frame(cause)}
		if withWaiter {
			stack = append(stack, frame("waiter "+waiterName(r)))
		}
		stack = append(stack, frame("key "+patternName(r)))
		if r.Namespace != "" {
			stack = append(stack, frame("namespace "+cli.Printable(r.Namespace)))
		}
		p.Sample = append(p.Sample, &profile.Sample{Location: stack, Value: values})
	}

	whole := func(ms float64) int64 { return int64(math.Round(1000 * ms)) }
	for _, r := range c.Rows {
		if r.Standby {
			add(&r, true, 0, 0, 0, 0, 0, whole(r.Wait))
			continue
		}
		add(&r, true, whole(r.Wait), r.Waits, r.Timeouts, 0, 0, 0)
		add(&r, false, 0, 0, 0, whole(r.Hold), r.Holds, 0)
	}
	return p.Compact() // which removes the samples that have only zeros
}

func causeName(r *apitypes.ContentionRow) string {
	if r.Cause == "holder" {
		return cli.Printable(cmp.Or(r.Holder, "(other holders)"))
	}
	return cmp.Or(otherCauses[r.Cause].name, "("+cli.Printable(r.Cause)+")")
}

func waiterName(r *apitypes.ContentionRow) string {
	return cli.Printable(cmp.Or(r.Waiter, "(other waiters)"))
}
