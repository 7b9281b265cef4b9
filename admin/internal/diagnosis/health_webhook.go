package diagnosis

import (
	"errors"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
)

// addFailedWebhook adds a warning for each receiver whose last post has failed.
func (s *Server) addFailedWebhook(h *apitypes.Health) {
	err := s.WebhookError
	if err == nil {
		return
	}
	failures := []error{err}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		failures = joined.Unwrap()
	}
	for _, failure := range failures {
		n := webhookNotice(failure)
		n.Name, n.Topic = causeReceiver, explain.Notifications
		h.Warnings = append(h.Warnings, n)
	}
}

func webhookNotice(err error) apitypes.Notice {
	n := apitypes.Notice{Message: "the last notification could not be delivered: " + err.Error(), Hint: "To see why: ticketing webhook test"}
	failure, ok := errors.AsType[apitypes.WebhookFailure](err)
	if !ok {
		return n
	}
	n.Hint = failure.Advice()
	if failure.Answer() == "" {
		return n
	}
	return apitypes.Notice{Message: n.Message + ": " + failure.Answer(), Hint: n.Hint, WithoutKeys: &n}
}
