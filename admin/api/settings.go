package api

import (
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
)

func (a *configRoutes) config(w http.ResponseWriter, _ *http.Request) error {
	answer.JSON(w, struct {
		Settings []apitypes.Setting `json:"settings"`
		File     string             `json:"file"`
	}{a.Settings(), a.ConfigFile})
	return nil
}
