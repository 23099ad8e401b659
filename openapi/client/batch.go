package client

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"unicode/utf8"

	"github.com/witan-kv/witan/internal/v2key"
)

// The values of [Op.Op].
const (
	OpCheck            = "check"
	OpCheckDir         = "checkDir" // needs cluster version 6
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

	// Keys is for OpCheckDir, which holds if there are so many keys below Key, and none has a ModifiedIndex above
	// PrevIndex. Hidden keys count. Directories, and the keys of locks and elections, do not.
	Keys uint64 `json:"keys,omitempty"`
}

// Batch applies all operations in order, or none. It returns one event for each
// that is not a check. If one fails, [Error.Op] says which. With several groups,
// keep all keys below one top-level directory. Values are stored exactly, but
// the returned events show bytes that are not UTF-8 as U+FFFD. Witan only.
func (c *Client) Batch(ctx context.Context, ops ...Op) (*Events, error) {
	encoded := make([]encodedOp, len(ops))
	for i, op := range ops {
		if err := v2key.CheckWrite(op.Key); err != nil {
			return nil, err
		}
		if !utf8.ValidString(op.Key) {
			return nil, fmt.Errorf("key %q is not UTF-8, so it cannot be part of a batch", op.Key)
		}
		encoded[i] = encodeOp(op)
	}
	var result Events
	if err := c.Call(ctx, http.MethodPost, "/v2/batch", map[string]any{"ops": encoded}, &result); err != nil {
		return nil, err
	}
	return &result, nil
}

type encodedOp struct {
	Op
	Encoding string `json:"encoding,omitempty"`
}

// encodeOp uses base64 only where JSON would change a value, because the size of a batch is limited.
func encodeOp(op Op) encodedOp {
	op.Key = CleanKey(op.Key)
	if utf8.ValidString(op.Value) && utf8.ValidString(orZero(op.PrevValue)) {
		return encodedOp{Op: op}
	}
	op.Value = base64.StdEncoding.EncodeToString([]byte(op.Value))
	if op.PrevValue != nil {
		op.PrevValue = new(base64.StdEncoding.EncodeToString([]byte(*op.PrevValue)))
	}
	return encodedOp{Op: op, Encoding: "base64"}
}
