package api

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
)

// ReceiverTestTime is the longest time that a test of the receivers takes. It leaves a slow mail server its usual time.
const ReceiverTestTime = 35 * time.Second

// ReceiverTest is the result of one test notification. None of its texts contains the receiver's secrets.
type ReceiverTest struct {
	Receiver string `json:"receiver"`
	Format   string `json:"format"`           // GET for the heartbeat
	Status   int    `json:"status,omitempty"` // of HTTP or SMTP; 0 without a response
	Answer   string `json:"answer,omitempty"`
	Error    string `json:"error,omitempty"` // empty if the receiver has accepted the notification
	Advice   string `json:"advice,omitempty"`
}

type receiverTestsForm struct {
	Node    string         `json:"node"`
	Results []ReceiverTest `json:"results"`
}

// testReceiver sends a test notification from this node to one configured receiver, or to all. A receiver's failure is a result,
// and doesn't fail the action.
func (a *API) testReceiver(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r, "receiver")
	if err != nil {
		return err
	}
	if err := allowTime(w, ReceiverTestTime); err != nil {
		return err
	}
	form := receiverTestsForm{Node: a.Node.State().ID}
	err = a.perform(r, "test-receiver", body, func(ctx context.Context) (err error) {
		if a.TestReceivers == nil {
			return &answer.Problem{
				Status: http.StatusConflict, Code: answer.Rejected, Message: "this server can't send notifications",
				Hint: "Run ticketing webhook test on its machine.",
			}
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ReceiverTestTime)
		defer cancel()
		form.Results, err = a.TestReceivers(ctx, body.Receiver)
		body.failed = failedReceivers(form.Results)
		return err
	})
	if err == nil {
		answer.JSON(w, form)
	}
	return err
}

func failedReceivers(results []ReceiverTest) string {
	var names []string
	for _, result := range results {
		if result.Error != "" {
			names = append(names, result.Receiver)
		}
	}
	return strings.Join(names, ", ")
}
