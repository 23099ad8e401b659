package client

import (
	"context"
	"net/http"
)

// The values of [Op.Op].
const (
	OpCheck            = "check"
	OpSet              = "set"
	OpCreate           = "create"
	OpUpdate           = "update"
	OpCompareAndSwap   = "compareAndSwap"
	OpCreateInOrder    = "createInOrder"
	OpDelete           = "delete"
	OpCompareAndDelete = "compareAndDelete"
)

// Op is one operation of a batch. Its fields mean what they do in [SetOptions] and [DeleteOptions].
type Op struct {
	Op        string  `json:"op"`
	Key       string  `json:"key"`
	Value     string  `json:"value,omitempty"`
	TTL       int64   `json:"ttl,omitempty"` // seconds
	Dir       bool    `json:"dir,omitempty"`
	Recursive bool    `json:"recursive,omitempty"`
	Refresh   bool    `json:"refresh,omitempty"`
	PrevExist *bool   `json:"prevExist,omitempty"`
	PrevIndex uint64  `json:"prevIndex,omitempty"`
	PrevValue *string `json:"prevValue,omitempty"` // a check may ask for the empty value
}

// Batch applies all operations in order, or none. It returns one event for each
// that is not a check. If one fails, [Error.Op] says which. With several groups,
// keep all keys below one top-level directory. Witan only.
func (c *Client) Batch(ctx context.Context, ops ...Op) (*Events, error) {
	var result Events
	if err := c.Call(ctx, http.MethodPost, "/v2/batch", map[string]any{"ops": ops}, &result); err != nil {
		return nil, err
	}
	return &result, decodeEvents(result.Events)
}
