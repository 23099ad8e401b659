package kubernetes

import (
	"context"
	"errors"
	"testing"

	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apiserver/pkg/apis/example"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/cacher"
	support "k8s.io/apiserver/pkg/storage/feature"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/clock"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// newCache puts the API server's watch cache in front of a store.
func newCache(t *testing.T, store storage.Interface, clusterScoped bool) storage.Interface {
	// Without this, consistent lists would bypass the cache. Kubernetes decides it by the version in Status.
	servers.Eventually(t, func() error {
		if !support.DefaultFeatureSupportChecker.Supports(storage.RequestWatchProgress) {
			return errors.New("the server's version does not promise progress requests")
		}
		return nil
	})
	keyOf := storage.NamespaceKeyFunc
	if clusterScoped {
		keyOf = storage.NoNamespaceKeyFunc
	}
	c, err := cacher.NewCacherFromConfig(cacher.Config{
		Storage: store, Versioner: store.Versioner(), Codec: podCodec, Clock: clock.RealClock{},
		GroupResource: pods, ResourcePrefix: podPrefix, NewFunc: newPod, NewListFunc: newPodList,
		KeyFunc:             func(pod runtime.Object) (string, error) { return keyOf(podPrefix, pod) },
		GetAttrsFunc:        podAttributes,
		Indexers:            &cache.Indexers{storage.FieldIndex("spec.nodeName"): nodeOf},
		EventsHistoryWindow: cacher.DefaultEventFreshDuration,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Stop)
	if err := c.Wait(servers.Context(t)); err != nil {
		t.Fatal(err)
	}
	delegator := cacher.NewCacheDelegator(c, store)
	t.Cleanup(delegator.Stop)
	return settledCache{delegator}
}

func nodeOf(pod any) ([]string, error) { return []string{pod.(*example.Pod).Spec.NodeName}, nil }

func podAttributes(object runtime.Object) (labels.Set, fields.Set, error) {
	pod := object.(*example.Pod)
	return pod.Labels, fields.Set{
		"metadata.name": pod.Name, "metadata.namespace": pod.Namespace,
		"spec.nodeName": pod.Spec.NodeName, "status.phase": string(pod.Status.Phase),
	}, nil
}

// settledCache lets Create return only when the cache has the object, as tests of initial events assume.
type settledCache struct{ storage.Interface }

func (c settledCache) Create(ctx context.Context, key string, object, out runtime.Object, ttl uint64) error {
	if err := c.Interface.Create(ctx, key, object, out, ttl); err != nil {
		return err
	}
	pod, ok := out.(*example.Pod)
	if !ok {
		return nil
	}
	return c.Get(ctx, key, storage.GetOptions{ResourceVersion: pod.ResourceVersion, IgnoreNotFound: true}, newPod())
}
