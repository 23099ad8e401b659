package kubernetes

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"k8s.io/apiserver/pkg/features"
	st "k8s.io/apiserver/pkg/storage/testing"
	"k8s.io/apiserver/pkg/storage/testing/correctness"
	"k8s.io/apiserver/pkg/util/feature"
	gatetesting "k8s.io/component-base/featuregate/testing"
)

// layers says what a test runs on.
type layers int

const (
	onStore layers = 1 << iota
	onCache
	onBoth = onStore | onCache
)

// storageTest is one of Kubernetes' tests, with the setting that it needs. Its arguments are chosen by their types
// (fixture.argument).
type storageTest struct {
	run      any
	on       layers
	switches []bool // its arguments of type bool, in order

	unsafeDeletion bool // needs the feature gate AllowUnsafeMalformedObjectDeletion
	aggregates     bool // the store is wrapped as the API server does with that gate
	notifies       bool // the server sends progress notifications every second
	clusterScoped  bool // the cache's keys have no namespace
	sizes          bool // the store estimates the size of objects
	alone          bool // it sets a feature gate, or must finish within a TTL of 2 s
	streams        bool // it must use RangeStream if that is enabled
}

func (s storageTest) name() string {
	return strings.TrimPrefix(path.Ext(runtime.FuncForPC(reflect.ValueOf(s.run).Pointer()).Name()), ".")
}

// A test is left out on the cache if it must reach into the store or into the cache's history, or if its keys
// are not those of its objects.
var storageTests = []storageTest{
	{run: st.RunTestCreate, on: onBoth},
	{run: st.RunTestCreateWithTTL, on: onBoth},
	{run: st.RunTestCreateWithKeyExist, on: onBoth},
	{run: st.RunTestKeySchema, on: onStore},
	{run: st.RunTestStats, on: onStore, switches: []bool{false}},
	{run: st.RunTestStats, on: onStore, switches: []bool{true}, sizes: true},
	{run: st.RunTestCompactRevision, on: onBoth},
	{run: st.RunTestTransformationFailure, on: onStore},
	{run: st.RunTestOptimisticConcurrency, on: onStore, switches: []bool{false}},
	{run: correctness.RunTestCorrectness, on: onBoth, alone: true},

	{run: st.RunTestUnconditionalDelete, on: onBoth},
	{run: st.RunTestConditionalDelete, on: onBoth},
	{run: st.RunTestDeleteOnce, on: onBoth},
	{run: st.RunTestDeleteWithConflict, on: onBoth},
	{run: st.RunTestDeleteWithSuggestion, on: onBoth},
	{run: st.RunTestDeleteWithSuggestionAndConflict, on: onBoth},
	{run: st.RunTestDeleteWithSuggestionOfDeletedObject, on: onBoth},
	{run: st.RunTestValidateDeletionWithSuggestion, on: onBoth},
	{run: st.RunTestValidateDeletionWithOnlySuggestionValid, on: onBoth},
	{run: st.RunTestPreconditionalDeleteWithSuggestion, on: onBoth},
	{run: st.RunTestPreconditionalDeleteWithOnlySuggestionPass, on: onBoth},
	{run: st.RunTestDeleteWithConflictAndMissingExpectedTransformOrDecodeError, on: onStore, unsafeDeletion: true},
	{run: st.RunTestDeleteExpectedTransformOrDecodeError, on: onStore, unsafeDeletion: true},
	{run: st.RunTestDeleteWithSuggestionAndMissingExpectedTransformOrDecodeError, on: onStore, unsafeDeletion: true},

	{run: st.RunTestUpdateOnce, on: onBoth},
	{run: st.RunTestGuaranteedUpdate, on: onStore},
	{run: st.RunTestGuaranteedUpdateChecksStoredData, on: onStore},
	{run: st.RunTestGuaranteedUpdateWithTTL, on: onBoth},
	{run: st.RunTestGuaranteedUpdateWithConflict, on: onBoth},
	{run: st.RunTestGuaranteedUpdateWithSuggestionAndConflict, on: onBoth},

	{run: st.RunTestList, on: onStore, switches: []bool{false}, streams: true},
	{run: st.RunTestList, on: onCache, switches: []bool{true}},
	{run: st.RunTestConsistentList, on: onStore, switches: []bool{false, true, false}, streams: true},
	{run: st.RunTestConsistentList, on: onCache, switches: []bool{true, true, true}},
	{run: st.RunTestGetListNonRecursive, on: onBoth},
	{run: st.RunTestGetListRecursivePrefix, on: onBoth},
	{run: st.RunTestGetListWithErrorAggregation, on: onStore, unsafeDeletion: true, aggregates: true},
	{run: st.RunTestGetListWithoutErrorAggregation, on: onStore},
	{run: st.RunTestListPaging, on: onBoth},
	{run: st.RunTestListContinuation, on: onBoth},
	{run: st.RunTestListContinuationWithFilter, on: onBoth},
	{run: st.RunTestListPaginationRareObject, on: onBoth},
	{run: st.RunTestListInconsistentContinuation, on: onStore},
	{run: st.RunTestListResourceVersionMatch, on: onStore},
	{run: st.RunTestNamespaceScopedList, on: onBoth},

	{run: st.RunTestWatch, on: onBoth},
	{run: st.RunTestWatchFromZero, on: onStore},
	{run: st.RunTestWatchFromNonZero, on: onBoth},
	{run: st.RunTestDeleteTriggerWatch, on: onBoth},
	{run: st.RunTestDelayedWatchDelivery, on: onBoth},
	{run: st.RunTestWatchError, on: onStore},
	{run: st.RunWatchErrorIsBlockingFurtherEvents, on: onStore},
	{run: st.RunTestWatchWithUnsafeDelete, on: onStore, unsafeDeletion: true},
	{run: st.RunTestWatchContextCancel, on: onStore},
	{run: st.RunTestWatcherTimeout, on: onBoth},
	{run: st.RunTestWatchDeleteEventObjectHaveLatestRV, on: onBoth, switches: []bool{true, false}},
	{run: st.RunTestWatchDeleteEventObjectHaveLatestRV, on: onStore, switches: []bool{true, true}},
	{run: st.RunTestWatchMultiKeyTransaction, on: onStore},
	{run: st.RunTestWatchResync, on: onStore, switches: []bool{false, false}},
	{run: st.RunTestWatchInitializationSignal, on: onBoth},
	{run: st.RunTestClusterScopedWatch, on: onBoth, clusterScoped: true},
	{run: st.RunTestNamespaceScopedWatch, on: onBoth},
	{run: st.RunOptionalTestProgressNotify, on: onStore, notifies: true},
	{run: st.RunTestWatchDispatchBookmarkEvents, on: onStore, switches: []bool{false}, notifies: true},
	{run: st.RunTestWatchDispatchBookmarkEvents, on: onCache, switches: []bool{true}},
	{run: st.RunTestOptionalWatchBookmarksWithCorrectResourceVersion, on: onCache},
	{run: st.RunSendInitialEventsBackwardCompatibility, on: onBoth},

	{run: st.RunTestGet, on: onBoth, alone: true},
	{run: st.RunWatchSemantics, on: onBoth, alone: true},
	{run: st.RunWatchSemanticInitialEventsExtended, on: onBoth, alone: true},
	{run: st.RunWatchListMatchSingle, on: onBoth, alone: true},
}

// excused has the exported Run functions that are not run, with the reason.
var excused = map[string]string{
	"RunBenchmarkWriteThroughput": "a benchmark",
	"RunBenchmarkStoreList":       "a benchmark",
	"RunBenchmarkStoreStats":      "a benchmark",

	"RunTestWatchWithoutPrevKVReverseError": "it tests how Kubernetes reports an error of its own key parser",
}

func TestStore(t *testing.T) {
	for _, stream := range []bool{true, false} {
		t.Run(fmt.Sprintf("RangeStream=%t", stream), func(t *testing.T) {
			gatetesting.SetFeatureGateDuringTest(t, feature.DefaultFeatureGate, features.EtcdRangeStream, stream)
			for _, unsafe := range []bool{false, true} {
				t.Run(fmt.Sprintf("UnsafeDeletion=%t", unsafe), func(t *testing.T) { runAll(t, onStore, unsafe) })
			}
		})
	}
}

func TestCache(t *testing.T) { runAll(t, onCache, false) }

// runAll runs the tests of one layer, several at a time. Feature gates are global, so all need the same.
// With t.Parallel, a test's own parallel subtests would wait for all other tests, while its keys expire.
func runAll(t *testing.T, layer layers, unsafeDeletion bool) {
	gatetesting.SetFeatureGateDuringTest(t, feature.DefaultFeatureGate, features.AllowUnsafeMalformedObjectDeletion, unsafeDeletion)
	var running sync.WaitGroup
	slots := make(chan struct{}, 4)
	for _, test := range storageTests {
		if test.on&layer == 0 || test.unsafeDeletion != unsafeDeletion {
			continue
		}
		run := func() { t.Run(test.name(), func(t *testing.T) { newFixture(t, test, layer).run() }) }
		if test.alone {
			running.Wait()
			run()
			continue
		}
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			run()
		})
	}
	running.Wait()
}

// A new release of Kubernetes may export more tests.
func TestEveryExportedTestIsRun(t *testing.T) {
	dir, err := exec.Command("go", "list", "-f", "{{.Dir}}", reflect.TypeFor[st.KVRecorder]().PkgPath()).Output()
	if err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(strings.TrimSpace(string(dir)), "*.go"))
	run := 0
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			switch {
			case !ok || f.Recv != nil || !strings.HasPrefix(f.Name.Name, "Run") || excused[f.Name.Name] != "":
			case slices.ContainsFunc(storageTests, func(s storageTest) bool { return s.name() == f.Name.Name }):
				run++
			default:
				t.Errorf("%s is neither run nor excused", f.Name.Name)
			}
		}
	}
	if run == 0 {
		t.Fatalf("found no tests in %s", dir)
	}
	t.Logf("%d exported tests are run", run)
}
