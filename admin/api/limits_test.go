package api

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/safedecode/safedecodetest"
)

func TestNestedRequestsAreRefused(t *testing.T) {
	w := newDeployWorld(t)
	for _, path := range []string{"check", "bundle"} {
		for _, c := range safedecodetest.JSON(maxSpec - 200) {
			c.Text = `{"reason":"x","spec":{"name":"x","node":[{"id":"a","hosts":["a"]}],"settings":{"a":` + c.Text + "}}}"
			c.Error = "invalid request body: " + c.Error
			safedecodetest.Refused(t, c, 2<<20, func(text []byte) error {
				answer := w.ask(path, string(text), nil)
				if answer.Code != http.StatusBadRequest {
					return nil
				}
				return fmt.Errorf("%s", answer.Body)
			})
		}
	}
	for _, c := range safedecodetest.JSON(maxBody) {
		c.Text = `{"reason":` + c.Text + "}"
		safedecodetest.Refused(t, c, 2<<20, func(text []byte) error {
			_, err := readAction(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", bytes.NewReader(text)))
			return err
		})
	}
}
