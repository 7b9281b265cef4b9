package api

import (
	"context"
	"net/http"
	"strings"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
)

type receiverTestsForm struct {
	Node    string                  `json:"node"`
	Results []apitypes.ReceiverTest `json:"results"`
}

// testReceiver sends a test notification from this node to one configured receiver, or to all. A receiver's failure is a result,
// and doesn't fail the action.
func (a *configRoutes) testReceiver(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r, "receiver")
	if err != nil {
		return err
	}
	if err := allowTime(w, apitypes.ReceiverTestTime); err != nil {
		return err
	}
	form := receiverTestsForm{Node: a.Node.State().ID}
	err = a.actions.perform(r, "test-receiver", body, func(ctx context.Context) (err error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), apitypes.ReceiverTestTime)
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

func failedReceivers(results []apitypes.ReceiverTest) string {
	var names []string
	for _, result := range results {
		if result.Error != "" {
			names = append(names, result.Receiver)
		}
	}
	return strings.Join(names, ", ")
}
