//go:build !linux

package supervisor

import (
	"errors"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

// PassedOn are the signals that a job passes on to its command.
var PassedOn = signals.Interrupts

var errLinux = errors.New("run requires Linux")

// Run fails: only Linux has subreapers and parent-death signals.
func (j *Job) Run() (End, error) { return End{}, errLinux }

// Watch fails like Run.
func (j *Job) Watch() (End, error) { return End{}, errors.Join(ErrNotStarted, errLinux) }

// Repeat does nothing, because no job can run here.
func (End) Repeat() {}

// GuardError fails like Run.
func GuardError() error { return errLinux }

// Enclosing returns nothing, because no job can run here.
func Enclosing(string) (all, ofKey []uint64) { return nil, nil }

// ReapOrphans does nothing, because no job can run here.
func ReapOrphans() (stop func()) { return func() {} }

// PassOnCtrlC does nothing, because no job can run here.
func (End) PassOnCtrlC() {}
