package diagnosis

import (
	"errors"

	"github.com/ticketing-io/ticketing/admin/manual/explain"
)

// WebhookFailure is the last request to a receiver, which has failed. None of its texts contains a secret.
type WebhookFailure interface {
	error
	// Answer returns the start of the response, or "". It can repeat the keys in the request.
	Answer() string
	// Advice says what to do.
	Advice() string
}

// addFailedWebhook adds a warning for each receiver whose last post has failed.
func (s *Server) addFailedWebhook(h *Health) {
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

func webhookNotice(err error) Notice {
	n := Notice{Message: "the last notification could not be delivered: " + err.Error(), Hint: "To see why: ticketing webhook test"}
	failure, ok := errors.AsType[WebhookFailure](err)
	if !ok {
		return n
	}
	n.Hint = failure.Advice()
	if failure.Answer() == "" {
		return n
	}
	return Notice{Message: n.Message + ": " + failure.Answer(), Hint: n.Hint, WithoutKeys: &n}
}
