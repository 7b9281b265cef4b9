package api

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
)

func TestOversizedUpdateIsRefusedUnread(t *testing.T) {
	body := strings.NewReader("update")
	r := httptest.NewRequest(http.MethodPost, "/?reason=test", body)
	r.ContentLength = apitypes.MaxUpdate + 1
	err := new(configRoutes).installUpdate(httptest.NewRecorder(), r)
	if p, ok := errors.AsType[*answer.Problem](err); !ok || p.Code != answer.TooLarge || body.Len() == 0 {
		t.Errorf("got %v with %d bytes unread", err, body.Len())
	}
}
