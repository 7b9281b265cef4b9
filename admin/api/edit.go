package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// editTime limits a change from the console on all nodes together.
const editTime = apitypes.ConfigureTime

var (
	errNoEditor = answer.Problem{
		Status: http.StatusConflict, Code: answer.Rejected, Message: "the console can't change this server's settings",
	}.WithHint(answer.NothingChanged, "")
	errSignInAgain = answer.Problem{
		Status: http.StatusForbidden, Code: answer.SignInAgain, Message: "this action needs a recent sign-in",
	}.WithHint(answer.NothingChanged, "Sign in again. If your identity provider doesn't report when you did, use an admin token.")
	errRemovesSelf = answer.Problem{
		Status: http.StatusConflict, Code: answer.Rejected, Message: "you can't remove yourself",
	}.WithHint(answer.NothingChanged, "Ask another admin to do it.")
)

// editFunc is the part of a request that uses the editor.
type editFunc func(ctx context.Context, e edit.Editor) error

// withEditor calls use within editTime. It continues if the browser disconnects.
func (a *configRoutes) withEditor(w http.ResponseWriter, r *http.Request, use editFunc) error {
	if a.Editor == nil {
		return errNoEditor
	}
	if err := allowTime(w, editTime); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), editTime)
	defer cancel()
	return use(ctx, a.Editor)
}

// performEdit is withEditor for an audited action that needs a recent sign-in.
func (a *configRoutes) performEdit(
	w http.ResponseWriter, r *http.Request, name string, of *action, use editFunc,
) error {
	return a.actions.perform(r, name, of, func(context.Context) error {
		if access.FreshFor(r.Context()) == 0 {
			return errSignInAgain
		}
		return a.withEditor(w, r, use)
	})
}

func (a *configRoutes) editStatus(w http.ResponseWriter, r *http.Request) error {
	status := edit.Status{Pending: []string{}, Unreachable: []string{}}
	if a.Editor != nil {
		status = a.Editor.Status(r.Context())
	}
	answer.JSON(w, struct {
		edit.Status
		FreshMs int64 `json:"fresh_ms"`
	}{status, access.FreshFor(r.Context()).Milliseconds()})
	return nil
}

func (a *configRoutes) previewChange(w http.ResponseWriter, r *http.Request) error {
	var body struct {
		Change edit.Change `json:"change"`
	}
	if err := readStrict(w, r, maxBody, &body); err != nil {
		return err
	}
	if removesSelf(r, &body.Change) {
		return errRemovesSelf
	}
	return a.withEditor(w, r, func(ctx context.Context, e edit.Editor) error {
		preview, err := e.Preview(ctx, body.Change)
		return answerUnless(err, w, preview)
	})
}

func (a *configRoutes) changeSettings(w http.ResponseWriter, r *http.Request) error {
	var body struct {
		Change edit.Change `json:"change"`
		Base   string      `json:"base"`
		Reason string      `json:"reason"`
	}
	if err := readStrict(w, r, maxBody, &body); err != nil {
		return err
	}
	if err := checkReason(body.Reason); err != nil {
		return err
	}
	c := body.Change
	of := &action{Reason: body.Reason, change: auditTextOf(&c)}
	var result edit.Result
	err := a.performEdit(w, r, "change-settings", of, func(ctx context.Context, e edit.Editor) (err error) {
		if removesSelf(r, &c) {
			return errRemovesSelf
		}
		result, err = e.Apply(ctx, c, body.Base, authorOf(r, of))
		return of.noteResult(&result, err)
	})
	return answerResult(w, &result, err)
}

// auditTextOf describes a change without its secrets. It limits each part, because the change isn't validated yet.
func auditTextOf(c *edit.Change) string {
	text := strings.TrimSpace(fmt.Sprintf("%.20s %.64s %.20s", c.Kind, c.Name, c.Role))
	if c.Format != "" {
		text += fmt.Sprintf("; format %.20s", c.Format)
	}
	if len(c.Namespaces) > 0 {
		text += "; namespaces " + listOf(c.Namespaces)
	}
	if len(c.To) > 0 {
		text += "; to " + listOf(c.To)
	}
	if c.URL != "" || c.RoutingKey != "" {
		text += "; new secret"
	}
	return text
}

func (a *configRoutes) finishSettings(w http.ResponseWriter, r *http.Request) error {
	of, err := readAction(w, r)
	if err != nil {
		return err
	}
	var result edit.Result
	err = a.performEdit(w, r, "finish-settings", of, func(ctx context.Context, e edit.Editor) (err error) {
		result, err = e.Finish(ctx, authorOf(r, of))
		return of.noteResult(&result, err)
	})
	return answerResult(w, &result, err)
}

// noteResult adds a change's result to the audit entry, and returns the error that decides the entry's outcome.
func (a *action) noteResult(result *edit.Result, err error) error {
	if err != nil {
		return err
	}
	a.ID, a.pending = fmt.Sprint("revision ", result.Revision), listOf(result.Pending)
	if result.Problem != nil {
		return unknown(result.Problem.Message)
	}
	return nil
}

// answerResult also sends the result of an interrupted change, because its secret may already be valid.
func answerResult(w http.ResponseWriter, result *edit.Result, err error) error {
	if result.Problem != nil {
		err = nil
	}
	return answerUnless(err, w, result)
}

func (a *configRoutes) downloadDescription(w http.ResponseWriter, r *http.Request) error {
	of, err := readAction(w, r)
	if err != nil {
		return err
	}
	var data []byte
	var result edit.Result
	err = a.performEdit(w, r, "download-description", of, func(ctx context.Context, e edit.Editor) (err error) {
		data, result.Revision, err = e.Download(ctx)
		return of.noteResult(&result, err)
	})
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/gzip")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="description-%d.json.gz"`, result.Revision))
	_, err = w.Write(data)
	return ignored(err)
}

// confirmDownload is a request of its own, because only the browser knows whether the whole file has arrived.
func (a *configRoutes) confirmDownload(w http.ResponseWriter, r *http.Request) error {
	var saved edit.Saved
	if err := readStrict(w, r, maxBody, &saved); err != nil {
		return err
	}
	if access.FreshFor(r.Context()) == 0 {
		return errSignInAgain
	}
	return a.withEditor(w, r, func(ctx context.Context, e edit.Editor) error {
		err := e.ConfirmDownload(ctx, saved.Revision)
		return answerUnless(err, w, struct{}{})
	})
}

// removesSelf reports whether a change removes the admin token with which it was requested.
func removesSelf(r *http.Request, c *edit.Change) bool {
	user := access.Of(r.Context())
	return c.Kind == edit.RemoveUser && c.Name == user.Name && user.Identity == ""
}

func authorOf(r *http.Request, of *action) edit.Author {
	user := access.Of(r.Context())
	return edit.Author{User: user.AuditName(), Reason: of.Reason}
}

// readStrict decodes a body of up to limit bytes, and rejects unknown fields. Its error doesn't quote any value.
func readStrict(w http.ResponseWriter, r *http.Request, limit int64, into any) error {
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, limit))
	if _, big := errors.AsType[*http.MaxBytesError](err); big {
		return badRequest(fmt.Sprintf("request body is too large: the limit is %d bytes", limit))
	}
	if err != nil {
		return badRequest("cannot read the request body")
	}
	if err := safedecode.Settings.StrictJSON(data, into); err != nil {
		return badBody(data, err, "request body must be a JSON object with only the documented fields")
	}
	return nil
}

func answerUnless(err error, w http.ResponseWriter, value any) error {
	if err == nil {
		answer.JSON(w, value)
	}
	return err
}
