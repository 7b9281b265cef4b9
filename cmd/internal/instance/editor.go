package instance

import (
	"context"
	"fmt"
)

// call is an edit.Call.
func (h otherNodes) call(ctx context.Context, id, path string, body, into any) error {
	to, ok := h.member(id)
	if !ok {
		return fmt.Errorf("node %s is not a member", id)
	}
	return h.console.forward.Call(ctx, to, path, body, into)
}
