package instance

import (
	"context"
	"fmt"

	"github.com/ticketing-io/ticketing/admin/api/edit"
)

// filesWithEditor passes the editor to the admin API, whose released Config can't name an internal type.
type filesWithEditor struct {
	Files
	editor edit.Editor
}

// Editor returns what carries out changes from the console.
func (f filesWithEditor) Editor() edit.Editor { return f.editor }

// call is an edit.Call.
func (h otherNodes) call(ctx context.Context, id, path string, body, into any) error {
	to, ok := h.member(id)
	if !ok {
		return fmt.Errorf("node %s is not a member", id)
	}
	return h.console.forward.Call(ctx, to, path, body, into)
}
