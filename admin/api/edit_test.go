package api

import (
	"testing"

	"github.com/ticketing-io/ticketing/internal/bundle/edit"
)

func TestAChangeIsAuditedWithItsDetailsButWithoutSecrets(t *testing.T) {
	got := auditTextOf(&edit.Change{
		Kind: edit.AddReceiver, Name: "ops", Format: "email", URL: "smtp://me:s3cret@mx", Namespaces: []string{"a/"}, To: []string{"a@b"},
	})
	if want := "add-receiver ops; format email; namespaces a/; to a@b; new secret"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
