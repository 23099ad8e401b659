package kubernetes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/bits"
	"strconv"
	"sync/atomic"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apiserver/pkg/apis/example"
	"k8s.io/apiserver/pkg/storage/etcd3"
	st "k8s.io/apiserver/pkg/storage/testing"
	"k8s.io/apiserver/pkg/storage/value"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// This file has the functions through which Kubernetes' tests look at the server, or change it.

// checkStored reads an object past Kubernetes. Its resource version is the key's revision, and must not be stored.
func (f *fixture) checkStored(ctx context.Context, t *testing.T, key string) {
	got, err := f.direct.Get(ctx, key)
	if err != nil || len(got.Kvs) != 1 {
		t.Fatalf("get %s: %v, %v", key, got, err)
	}
	var pod example.Pod
	encoded, marked := bytes.CutPrefix(got.Kvs[0].Value, []byte(valueMark))
	if err := runtime.DecodeInto(podCodec, encoded, &pod); err != nil || !marked || pod.ResourceVersion != "" {
		t.Errorf("%s holds %q: %v", key, got.Kvs[0].Value, err)
	}
}

// checkCalls checks what a list cost, which depends on the server's limit and "more". The store doubles the size of
// its pages until it has enough objects.
func (f *fixture) checkCalls(t *testing.T, pageSize, objects uint64) {
	if f.cached {
		return
	}
	if got := f.marker.GetReadsAndReset(); got != objects {
		t.Errorf("%d objects were read, want %d", got, objects)
	}
	pages := 1
	if pageSize > 0 {
		pages = bits.Len64((objects + pageSize - 1) / pageSize)
	}
	if got := f.reads.GetReadsAndReset() + f.reads.GetStreamReadsAndReset(); got != uint64(pages) {
		t.Errorf("%d ranges for %d objects with a limit of %d, want %d", got, objects, pageSize, pages)
	}
}

// compact compacts as an API server does, and waits until the storage, or its cache, knows.
func (f *fixture) compact(ctx context.Context, t *testing.T, resourceVersion string) {
	revision, err := strconv.ParseInt(resourceVersion, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	var round int64 // API servers take turns by this number; a wrong one only fetches the right one
	for compacted := int64(0); compacted != revision; {
		if round, _, compacted, err = etcd3.Compact(ctx, f.direct, round, revision); err != nil {
			t.Fatal(err)
		}
	}
	servers.Eventually(t, func() error {
		if got := f.CompactRevision(); got != revision {
			return fmt.Errorf("the storage knows of a compaction at %d, want %d", got, revision)
		}
		return nil
	})
}

// advance raises the revision without a change of any pod.
func (f *fixture) advance(ctx context.Context, t *testing.T) int64 {
	put, err := f.direct.Put(ctx, "/other", "")
	if err != nil {
		t.Fatal(err)
	}
	return put.Header.Revision
}

// keys lists the keys of all pods.
func (f *fixture) keys(ctx context.Context) (keys []string, err error) {
	got, err := f.direct.Get(ctx, podPrefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
	if err != nil {
		return nil, err
	}
	for _, kv := range got.Kvs {
		keys = append(keys, string(kv.Key))
	}
	return keys, nil
}

// valueMark begins every stored value, in place of an encryption.
const valueMark = "test!"

// transformer is a value.Transformer that tests can replace or break while the store uses it.
type transformer struct {
	marker  *st.PrefixTransformer
	current atomic.Pointer[value.Transformer]
	failing atomic.Bool
}

func newMarker() *st.PrefixTransformer { return st.NewPrefixTransformer([]byte(valueMark), false) }

func newTransformer() *transformer {
	t := &transformer{marker: newMarker()}
	t.replace(t.marker)
	return t
}

func (t *transformer) TransformToStorage(ctx context.Context, data []byte, c value.Context) ([]byte, error) {
	return (*t.current.Load()).TransformToStorage(ctx, data, c)
}

func (t *transformer) TransformFromStorage(ctx context.Context, data []byte, c value.Context) ([]byte, bool, error) {
	if t.failing.Load() {
		return nil, false, errors.New("the value cannot be decrypted")
	}
	return (*t.current.Load()).TransformFromStorage(ctx, data, c)
}

func (t *transformer) setFailing(on bool) { t.failing.Store(on) }

func (t *transformer) replace(next value.Transformer) (undo func()) {
	old := t.current.Swap(&next)
	return func() { t.current.Store(old) }
}

func (t *transformer) UpdatePrefixTransformer(change st.PrefixTransformerModifier) (undo func()) {
	return t.replace(change(newMarker()))
}

func (t *transformer) UpdateTransformer(change st.TransformerModifier) (undo func()) {
	return t.replace(change(*t.current.Load()))
}

// corruptObjectError provokes the store's error for a corrupt object, whose type is not exported.
func corruptObjectError() error {
	_, _, err := etcd3.WithCorruptObjErrorHandlingTransformer(newMarker()).
		TransformFromStorage(context.Background(), []byte("unmarked"), value.DefaultContext{})
	return err
}
