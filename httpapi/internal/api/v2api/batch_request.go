package v2api

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/util/jsonbody"
	"github.com/witan-kv/witan/internal/v2key"
	"github.com/witan-kv/witan/store"
)

// batchOp is the JSON form of one operation of a batch.
type batchOp struct {
	Op        string  `json:"op"`
	Key       string  `json:"key"`
	Value     string  `json:"value"`
	Encoding  string  `json:"encoding"`
	TTL       *uint64 `json:"ttl"`
	Dir       bool    `json:"dir"`
	Recursive bool    `json:"recursive"`
	Refresh   bool    `json:"refresh"`
	PrevValue *string `json:"prevValue"`
	PrevIndex uint64  `json:"prevIndex"`
	PrevExist *bool   `json:"prevExist"`
	Keys      uint64  `json:"keys"`
}

// batchOps lists the operations with the fields that each takes. Other fields
// are rejected: a condition that is ignored would turn into an unconditional write.
var batchOps = map[string]struct {
	op     store.Op
	fields []string
}{
	"set":              {store.OpSet, []string{"value", "ttl", "dir", "refresh"}},
	"create":           {store.OpCreate, []string{"value", "ttl", "dir"}},
	"createInOrder":    {store.OpCreateInOrder, []string{"value", "ttl", "dir"}},
	"update":           {store.OpUpdate, []string{"value", "ttl", "dir", "refresh"}},
	"compareAndSwap":   {store.OpCompareAndSwap, []string{"value", "ttl", "refresh", "prevValue", "prevIndex"}},
	"delete":           {store.OpDelete, []string{"dir", "recursive"}},
	"compareAndDelete": {store.OpCompareAndDelete, []string{"prevValue", "prevIndex"}},
	"check":            {store.OpCheck, []string{"prevValue", "prevIndex", "prevExist"}},
	"checkDir":         {store.OpCheckDir, []string{"prevIndex", "keys"}},
}

// parseBatch turns the body of POST /v2/batch into a command. If base64 is set, all values in the
// body are base64-encoded. Operations are decoded one by one, so decoding stops at
// store.MaxBatchOps.
func parseBatch(body []byte, base64 bool, now time.Time) (store.Command, *reply.V2Error) {
	c := store.Command{Op: store.OpBatch, Time: now.UnixMilli()}
	for op, err := range jsonbody.Items[batchOp](body, "ops") {
		i := len(c.Batch)
		if errors.Is(err, jsonbody.ErrNotList) {
			return c, reply.V2Errorf(apierror.V2InvalidField, `the body must be JSON of the form {"ops":[{"op":"set","key":"/a","value":"1"}]}`)
		}
		if err != nil {
			return c, explainBatchJSON(err).AtOp(i)
		}
		cmd, rejected := op.command(base64, now)
		if rejected != nil {
			return c, rejected.AtOp(i)
		}
		if cmd.Op == store.OpCheckDir && i > 0 && c.Batch[i-1].Op != store.OpCheckDir { // it does not see the batch's own changes
			return c, reply.V2Errorf(apierror.V2InvalidField, "checkDir must come before the other operations of its batch").AtOp(i)
		}
		c.Batch = append(c.Batch, cmd)
		if !store.FitsBatch(c.Batch) {
			return c, reply.V2Errorf(apierror.V2InvalidField, "a batch has at most %d operations; split it", store.MaxBatchOps)
		}
	}
	return c, nil
}

// explainBatchJSON turns the JSON error of an operation into a v2 error, with the code
// that v2 uses for the field.
func explainBatchJSON(err error) *reply.V2Error {
	wrong, mistyped := errors.AsType[*jsonbody.TypeError](err)
	switch {
	case errors.Is(err, jsonbody.ErrNotUnicode):
		return reply.V2Errorf(apierror.V2InvalidField, `%v; send binary values with "encoding":"base64"`, err)
	case !mistyped:
		return reply.V2Errorf(apierror.V2InvalidField, "the operation cannot be read: %.200v", err)
	case wrong.Field == "":
		return reply.V2Errorf(apierror.V2InvalidField, "an operation must be a JSON object")
	case wrong.Field == "ttl":
		return reply.V2Errorf(apierror.V2TTLNaN, `"ttl" must be a whole number of seconds`)
	case wrong.Field == "keys":
		return reply.V2Errorf(apierror.V2InvalidField, `"keys" must be a whole number`)
	case wrong.Field == "prevIndex":
		return reply.V2Errorf(apierror.V2IndexNaN, `"prevIndex" must be a whole number`)
	}
	return reply.V2Errorf(apierror.V2InvalidField, "%q must be a %s", wrong.Field, wrong.Want)
}

// command validates the operation and converts it to a store command.
func (o *batchOp) command(base64 bool, now time.Time) (store.Command, *reply.V2Error) {
	c := store.Command{
		Op: batchOps[o.Op].op, Key: store.ParseKey(o.Key), Value: o.Value,
		Dir: o.Dir || o.Recursive, Recursive: o.Recursive, Refresh: o.Refresh,
		PrevIndex: o.PrevIndex, Absent: o.PrevExist != nil && !*o.PrevExist, Keys: o.Keys,
	}
	if e := o.checkFields(); e != nil {
		return c, e
	}
	if err := v2key.CheckWrite(o.Key); err != nil {
		return c, reply.NewV2Error(apierror.V2InvalidField, err.Error())
	}
	if o.PrevValue != nil {
		c.PrevValue = *o.PrevValue
	}
	if base64 || o.Encoding != "" {
		if e := decodeValues(&c.Value, &c.PrevValue); e != nil {
			return c, e
		}
	}
	c.PrevEmpty = o.PrevValue != nil && c.PrevValue == ""
	if o.TTL != nil {
		ttl := *o.TTL
		if ttl > store.MaxTTL {
			return c, reply.V2Errorf(apierror.V2TTLNaN, `"ttl" is too large: it may be at most %d seconds`, store.MaxTTL)
		}
		c.HasTTL, c.TTL, c.Expiration = true, int64(ttl), expiration(now, int64(ttl))
	}
	return c, o.checkCombination(&c)
}

// checkFields rejects an unknown operation, and fields that it does not take.
func (o *batchOp) checkFields() *reply.V2Error {
	kind, known := batchOps[o.Op]
	switch {
	case !known:
		return reply.V2Errorf(apierror.V2InvalidField, `"op" must be set, create, createInOrder, update, compareAndSwap, delete, compareAndDelete, check or checkDir`)
	case o.Key == "":
		return reply.V2Errorf(apierror.V2InvalidField, `"key" is missing`)
	case o.Encoding != "" && o.Encoding != "base64":
		return reply.V2Errorf(apierror.V2InvalidField, `"encoding" can only be base64`)
	}
	for _, f := range []struct {
		name  string
		given bool
	}{
		{"value", o.Value != ""}, {"ttl", o.TTL != nil}, {"dir", o.Dir}, {"recursive", o.Recursive}, {"refresh", o.Refresh},
		{"prevValue", o.PrevValue != nil}, {"prevIndex", o.PrevIndex != 0}, {"prevExist", o.PrevExist != nil}, {"keys", o.Keys != 0},
	} {
		if f.given && !slices.Contains(kind.fields, f.name) {
			return reply.V2Errorf(apierror.V2InvalidField, "%s does not take %q, only %s", o.Op, f.name, strings.Join(kind.fields, ", "))
		}
	}
	return nil
}

// checkCombination rejects fields that do not go together. c is the operation's command.
func (o *batchOp) checkCombination(c *store.Command) *reply.V2Error {
	compares := o.PrevValue != nil || o.PrevIndex != 0
	switch {
	case c.PrevEmpty && c.Op != store.OpCheck:
		return reply.V2Errorf(apierror.V2PrevValueRequired, `"prevValue" cannot be empty; a check can compare with an empty value`)
	case !compares && (c.Op == store.OpCompareAndSwap || c.Op == store.OpCompareAndDelete):
		return reply.V2Errorf(apierror.V2InvalidField, `%s needs "prevValue" or "prevIndex"`, o.Op)
	case !compares && c.Op == store.OpCheck && o.PrevExist == nil:
		return reply.V2Errorf(apierror.V2InvalidField, `check needs "prevValue", "prevIndex" or "prevExist"`)
	case compares && c.Absent:
		return reply.V2Errorf(apierror.V2InvalidField, `"prevExist":false cannot hold together with "prevValue" or "prevIndex"`)
	case c.Dir && c.Value != "":
		return reply.V2Errorf(apierror.V2InvalidField, `a directory has no "value"`)
	case c.Refresh && c.Value != "":
		return reply.V2Errorf(apierror.V2RefreshValue, "A value was provided on a refresh")
	case c.Refresh && !c.HasTTL:
		return reply.V2Errorf(apierror.V2RefreshTTLNeeded, "No TTL value set")
	}
	return nil
}
