package v2api

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/store"
)

// FuzzParseBatch checks that an accepted batch is JSON and comes out of the log as
// it went in: replicas skip an entry that they cannot read.
func FuzzParseBatch(f *testing.F) {
	for _, ops := range []string{
		``, `null`, `{}`, `[`, `{"op":"set","key":"/a","ttl":-1}`,
		`{"op":"check","key":"/a","prevValue":""},{"op":"set","key":"a//b/..","value":"1","ttl":30}`,
		`{"op":"check","key":"/","prevExist":false},{"op":"delete","key":"/a","recursive":true}`,
		`{"op":"compareAndSwap","key":"/a","value":"/w==","prevValue":"AA==","prevIndex":7,"encoding":"base64"}`,
		`{"op":"update","key":"/a","refresh":true,"ttl":7000000000},{"op":"createInOrder","key":"/q","dir":true}`,
	} {
		f.Add([]byte(`{"ops":[`+ops+`]}`), false)
	}
	f.Fuzz(func(t *testing.T, body []byte, base64 bool) {
		c, rejected := parseBatch(body, base64, time.Unix(1e9, 0))
		if rejected != nil {
			if answer := rejected.Append(nil); !json.Valid(answer) || rejected.Status != 400 {
				t.Fatalf("refused with %s", answer)
			}
			return
		}
		logged, err := store.Decode(c.Encode())
		if err != nil || !json.Valid(bytes.TrimPrefix(body, []byte("\ufeff"))) {
			t.Fatalf("accepted %q; decoding its command: %v", body, err)
		}
		if diff := cmp.Diff(c, logged, cmp.AllowUnexported(store.Key{})); diff != "" {
			t.Fatalf("the log changes the batch: %s", diff)
		}
	})
}

func TestBatchOperationLimit(t *testing.T) {
	const op = `{"op":"set","key":"/a"}`
	for _, n := range []int{store.MaxBatchOps, store.MaxBatchOps + 1} {
		_, rejected := parseBatch([]byte(`{"ops":[`+strings.Repeat(op+",", n-1)+op+`]}`), false, time.Now())
		if (rejected != nil) != (n > store.MaxBatchOps) {
			t.Errorf("%d operations: %v", n, rejected)
		}
	}
}
