//go:build !linux

package main

// startPauses reports that the option -pauses can't work here.
func (r *report) startPauses() (stop func()) {
	if r.options.pauses {
		r.fail("pauses need Linux")
	}
	return func() {}
}
