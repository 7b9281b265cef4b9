package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/api/edit"
)

func TestAChangeIsAuditedWithItsDetailsButWithoutSecrets(t *testing.T) {
	got := auditTextOf(&edit.Change{
		Kind: edit.AddReceiver, Name: "ops", Format: "email", URL: "smtp://me:s3cret@mx", Namespaces: []string{"a/"}, To: []string{"a@b"},
	})
	if want := "add-receiver ops; format email; namespaces a/; to a@b; new secret"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestASignInThatIsNotRecentCannotChangeOrDownloadSettings(t *testing.T) {
	w := newWorld(t)
	forwarded := access.User{Name: "alice", Role: access.Admin, Via: access.ViaNode}
	const reason = `{"reason":"a test"}`
	for path, body := range map[string]string{
		"/actions/change-settings": reason, "/actions/finish-settings": reason, "/actions/download-description": reason,
		"/settings/downloaded": `{"revision":2}`,
	} {
		answer := httptest.NewRecorder()
		w.mux.ServeHTTP(answer, postFrom(t, forwarded, path, body))
		if got := answer.Body.String(); !strings.Contains(got, "sign_in_again") {
			t.Errorf("%s: got %s", path, got)
		}
	}
}

func postFrom(t *testing.T, user access.User, path, body string) *http.Request {
	return httptest.NewRequestWithContext(access.WithUser(t.Context(), user), http.MethodPost, prefix+path, strings.NewReader(body))
}

func TestOnlyAMembersCertificateMayOfferSettings(t *testing.T) {
	w := newWorld(t)
	w.node.state.Clustered = true
	for user, want := range map[*access.User]bool{
		{Name: "root@n2", Via: access.ViaCertificate}:   true,
		{Name: "root@n2", Via: access.ViaBearer}:        false,
		{Name: "root@gone", Via: access.ViaCertificate}: false,
		{Name: "n2", Via: access.ViaCertificate}:        false,
	} {
		err := w.api.config.readFromMember(httptest.NewRecorder(), postFrom(t, *user, edit.OfferPath, "{}"), new(edit.Offer))
		if (err == nil) != want {
			t.Errorf("%+v: got %v", user, err)
		}
	}
}

// interruptedEditor makes changes that node b doesn't confirm.
type interruptedEditor struct{ edit.Editor }

func (interruptedEditor) Apply(context.Context, edit.Change, string, edit.Author) (edit.Result, error) {
	return edit.Result{Problem: &edit.Problem{Message: "node b is silent"}, Secret: &edit.Secret{Text: "the new token"}}, nil
}

func TestAnInterruptedChangeStillOffersItsSecret(t *testing.T) {
	w := newWorld(t)
	w.api.Editor = interruptedEditor{}
	people, credentials := everybody(t, [][]string{nil})
	admin := people[len(people)-1]
	status, text := w.fronts(t, credentials)[0].ask(admin, requestOf("POST actions/change-settings"), `{"reason":"a test"}`)
	if status != http.StatusOK || !strings.Contains(text, "the new token") {
		t.Errorf("got %d %s", status, text)
	}
}
