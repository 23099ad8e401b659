package kubernetes

import (
	"context"
	"errors"
	"flag"
	"io"
	"os"
	"reflect"
	"testing"

	"github.com/go-logr/logr"
	clientv3 "go.etcd.io/etcd/client/v3"
	etcdkube "go.etcd.io/etcd/client/v3/kubernetes"
	"google.golang.org/grpc/grpclog"
	"k8s.io/apimachinery/pkg/api/apitesting"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/apiserver/pkg/apis/example"
	examplev1 "k8s.io/apiserver/pkg/apis/example/v1"
	"k8s.io/apiserver/pkg/features"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/etcd3"
	support "k8s.io/apiserver/pkg/storage/feature"
	st "k8s.io/apiserver/pkg/storage/testing"
	"k8s.io/apiserver/pkg/storage/value"
	"k8s.io/apiserver/pkg/util/feature"
	"k8s.io/klog/v2"
	"k8s.io/utils/clock"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// The tests store example pods under this prefix.
const podPrefix = "/pods/"

var (
	pods     = schema.GroupResource{Resource: "pods"}
	podCodec runtime.Codec
)

func newPod() runtime.Object     { return new(example.Pod) }
func newPodList() runtime.Object { return new(example.PodList) }

func podKey(pod runtime.Object) (string, error) { return storage.NamespaceKeyFunc(podPrefix, pod) }

func TestMain(m *testing.M) {
	flag.Parse()
	if !testing.Verbose() { // the tests provoke many errors
		klog.SetLogger(logr.Discard())
	}
	grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, io.Discard, os.Stderr))
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, metav1.SchemeGroupVersion)
	utilruntime.Must(errors.Join(example.AddToScheme(scheme), examplev1.AddToScheme(scheme)))
	podCodec = apitesting.TestCodec(serializer.NewCodecFactory(scheme), examplev1.SchemeGroupVersion)
	m.Run()
}

// fixture is a new server with Kubernetes' storage on it. It is the storage that a test is given.
type fixture struct {
	storage.Interface
	*transformer

	t       *testing.T
	test    storageTest
	cached  bool
	direct  *clientv3.Client // for the fixture's own requests, which are not recorded
	reads   *st.KVRecorder
	lists   *st.KubernetesRecorder
	watches *st.WatchRecorder // nil on the cache, whose own watch is the only one
}

func newFixture(t *testing.T, test storageTest, layer layers) *fixture {
	var flags []string
	if test.notifies {
		flags = []string{"--watch-progress-notify-interval=1s"}
	}
	url := servers.Start(t, 1, flags...).Members[0].Client
	f := &fixture{t: t, test: test, cached: layer == onCache, transformer: newTransformer(), direct: servers.Client(t, url)}

	client, err := etcdkube.New(servers.ClientConfig(url))
	f.must(err)
	t.Cleanup(func() { _ = client.Close() })
	f.lists = st.NewKubernetesRecorder(client.Kubernetes)
	f.reads = st.NewKVRecorder(client.KV, f.lists)
	client.Kubernetes, client.KV = f.lists, f.reads
	if !f.cached {
		f.watches = st.NewWatchRecorder(client.Watcher)
		client.Watcher = f.watches
	}

	compactor := etcd3.NewCompactor(f.direct, 0, clock.RealClock{}, nil) // it only observes
	t.Cleanup(compactor.Stop)
	leases := etcd3.NewDefaultLeaseManagerConfig()
	leases.ReuseDurationSeconds = 1 // this is added to a TTL, whose end some tests wait for
	versioner := storage.APIObjectVersioner{}
	nameOf := st.PodReverseKeyFunc("/pods", !test.clusterScoped)
	store, err := etcd3.New(client, compactor, podCodec, newPod, newPodList, nameOf, "", podPrefix, pods,
		f.transformer, leases, etcd3.NewDefaultDecoder(podCodec, versioner), versioner)
	f.must(err)
	t.Cleanup(store.Close)

	f.Interface = store
	switch {
	case f.cached:
		f.Interface = newCache(t, store, test.clusterScoped)
	case test.aggregates:
		f.Interface = etcd3.NewStoreWithUnsafeCorruptObjectDeletion(store, pods)
	case test.sizes:
		f.must(store.EnableResourceSizeEstimation(f.keys))
	}
	return f
}

// UnderlyingStorage lets a test write past the cache. Only tests on the store use it.
func (f *fixture) UnderlyingStorage() storage.Interface { return f.Interface }

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// run calls the test. Kubernetes falls back in silence if RangeStream is missing, so that is checked too.
func (f *fixture) run() {
	call := reflect.ValueOf(f.test.run)
	switches := f.test.switches
	var args []reflect.Value
	for in := range call.Type().Ins() {
		if in.Kind() == reflect.Bool {
			args, switches = append(args, reflect.ValueOf(switches[0])), switches[1:]
		} else {
			args = append(args, f.argument(in))
		}
	}
	f.t.Cleanup(func() { // after parallel subtests
		if !support.DefaultFeatureSupportChecker.Supports(storage.RangeStream) {
			f.t.Error("Kubernetes has found that RangeStream is not supported")
		}
		enabled := feature.DefaultFeatureGate.Enabled(features.EtcdRangeStream)
		if n := f.reads.GetStreamReadsAndReset(); f.test.streams && enabled != (n > 0) {
			f.t.Errorf("%d calls of RangeStream, with the feature gate %t", n, enabled)
		}
	})
	call.Call(args)
}

// argument returns what the fixture has of a type.
func (f *fixture) argument(want reflect.Type) reflect.Value {
	switch want {
	case reflect.TypeFor[context.Context]():
		return reflect.ValueOf(servers.Context(f.t))
	case reflect.TypeFor[value.Transformer]():
		return reflect.ValueOf(f.transformer)
	case reflect.TypeOf(f.compact): // a KeyValidation is assignable to it too
		return reflect.ValueOf(f.compact)
	}
	for _, have := range []any{
		f.t, f, f.lists, f.watches, f.direct, podCodec, corruptObjectError(), f.setFailing, podKey,
		"",        // the store's prefix
		func() {}, // what advances the cache's clock
		st.KeyValidation(f.checkStored), st.CallsValidation(f.checkCalls), st.Compaction(f.compact), st.IncreaseRVFunc(f.advance),
	} {
		if v := reflect.ValueOf(have); v.Type().AssignableTo(want) {
			return v
		}
	}
	f.t.Fatalf("the fixture has no %s", want)
	return reflect.Value{}
}
