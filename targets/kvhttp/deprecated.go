package kvhttp

import (
	"context"
	"net/http"
)

// Delete removes a key of the built-in Raft, and reports whether it existed.
//
// Deprecated: No workload deletes keys through this client. Use [Client.Do].
func (c *Client) Delete(ctx context.Context, key string) (bool, error) {
	var r Reply
	code, err := c.Do(ctx, http.MethodDelete, keyPath(key), nil, &r)
	if err == nil && code != http.StatusOK && code != http.StatusNotFound {
		err = answerError(code, r)
	}
	return err == nil && code == http.StatusOK, err
}
