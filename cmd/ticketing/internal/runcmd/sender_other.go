//go:build !linux

package runcmd

import (
	"errors"

	"github.com/ticketing-io/ticketing/cmd/internal/runreport"
)

// startSender fails, because no job can run here.
func (r *runner) startSender(runreport.Order) error { return errors.New("run requires Linux") }

// senderRisk returns "", because the error of startSender says it all.
func (r *runner) senderRisk() string { return "" }
