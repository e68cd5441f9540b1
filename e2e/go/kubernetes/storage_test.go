// Package kubernetes runs the tests that Kubernetes exports for its stores on the member at
// -endpoint. The member must be new, and must send progress notifications every few seconds.
// So choose one test with -test.run. KubernetesStorageIT starts a member for each.
//
// The benchmarks are not called. Nor are these tests, which check the bookmarks of the API server's
// watch cache:
//   - RunTestOptionalWatchBookmarksWithCorrectResourceVersion
//   - RunTestWatchDispatchBookmarkEvents
package kubernetes

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apiserver/pkg/apis/example"
	"k8s.io/apiserver/pkg/features"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/etcd3"
	support "k8s.io/apiserver/pkg/storage/feature"
	upstream "k8s.io/apiserver/pkg/storage/testing"
	"k8s.io/apiserver/pkg/storage/testing/correctness"
	"k8s.io/apiserver/pkg/util/feature"
	gates "k8s.io/component-base/featuregate/testing"
)

type test func(*testing.T, *store)

// The tests share the member's revision, so they run one at a time.
func TestStorage(t *testing.T) {
	// This test watches from revision 1. It needs a prefix without history, and no compaction before it.
	runBothWays(t, "WatchSemantics", func(t *testing.T, s *store) {
		s.open(t, t.Name())
		upstream.RunWatchSemantics(t.Context(), t, &deliveringStore{Interface: s})
	})
	for _, name := range slices.Sorted(maps.Keys(streamingTests)) {
		runBothWays(t, name, streamingTests[name])
	}
	for _, name := range slices.Sorted(maps.Keys(otherTests)) {
		t.Run(name, func(t *testing.T) { otherTests[name](t, newStore(t)) })
	}
	assert.True(t, support.DefaultFeatureSupportChecker.Supports(storage.RequestWatchProgress),
		"Kubernetes does not request progress notifications from a member of this version")
}

// The model has fixed revisions, so this test needs a new member of its own.
func TestCorrectness(t *testing.T) {
	s := newStore(t)
	keyOf := func(object runtime.Object) (string, error) {
		pod := object.(*example.Pod)
		return path.Join("/pods", pod.Namespace, pod.Name), nil
	}
	correctness.RunTestCorrectness(t.Context(), t, s, "", keyOf, s.compact)
}

// runBothWays runs a test with and without RangeStream. It checks the calls in a cleanup, because
// parallel subtests start only after the test function returns.
func runBothWays(t *testing.T, name string, run test) {
	t.Run(name+"ByRangeStream", func(t *testing.T) {
		s := newStore(t)
		t.Cleanup(func() {
			assert.NotZero(t, s.reads.GetStreamReadsAndReset(), "calls of RangeStream")
			assert.True(t, support.DefaultFeatureSupportChecker.Supports(storage.RangeStream),
				"the member rejected RangeStream, and Kubernetes fell back to Range")
		})
		run(t, s)
	})
	t.Run(name+"ByRange", func(t *testing.T) {
		gates.SetFeatureGateDuringTest(t, feature.DefaultFeatureGate, features.EtcdRangeStream, false)
		s := newStore(t)
		t.Cleanup(func() {
			assert.Zero(t, s.reads.GetStreamReadsAndReset(), "calls of RangeStream")
		})
		run(t, s)
	})
}

// These tests check lists that Kubernetes reads by RangeStream.
var streamingTests = map[string]test{
	"GetListRecursivePrefix":             plain(upstream.RunTestGetListRecursivePrefix),
	"ListPaging":                         plain(upstream.RunTestListPaging),
	"NamespaceScopedList":                plain(upstream.RunTestNamespaceScopedList),
	"WatchListMatchSingle":               plain(upstream.RunWatchListMatchSingle),
	"WatchSemanticInitialEventsExtended": plain(upstream.RunWatchSemanticInitialEventsExtended),
	"CompactRevision": func(t *testing.T, s *store) {
		upstream.RunTestCompactRevision(t.Context(), t, s, s.increaseRevision, s.compact)
	},
	"ConsistentList": func(t *testing.T, s *store) {
		upstream.RunTestConsistentList(t.Context(), t, s, s.increaseRevision, false, true, false)
	},
	"GetListWithErrorAggregation": func(t *testing.T, s *store) {
		s.Interface = etcd3.NewStoreWithUnsafeCorruptObjectDeletion(s.Interface, pods)
		upstream.RunTestGetListWithErrorAggregation(t.Context(), t, s, corruptObjectError(t))
	},
	"GetListWithoutErrorAggregation": func(t *testing.T, s *store) {
		gates.SetFeatureGateDuringTest(t, feature.DefaultFeatureGate, features.AllowUnsafeMalformedObjectDeletion, false)
		s.open(t, "")
		upstream.RunTestGetListWithoutErrorAggregation(t.Context(), t, s, corruptObjectError(t))
	},
	"List": func(t *testing.T, s *store) {
		upstream.RunTestList(t.Context(), t, s, s.compact, false, nil)
	},
	"ListContinuation": func(t *testing.T, s *store) {
		upstream.RunTestListContinuation(t.Context(), t, s, nil)
	},
	"ListInconsistentContinuation": func(t *testing.T, s *store) {
		upstream.RunTestListInconsistentContinuation(t.Context(), t, s, s.compact)
	},
}

var otherTests = map[string]test{
	"ClusterScopedWatch":                         plain(upstream.RunTestClusterScopedWatch),
	"ConditionalDelete":                          plain(upstream.RunTestConditionalDelete),
	"CreateWithKeyExist":                         plain(upstream.RunTestCreateWithKeyExist),
	"CreateWithTTL":                              plain(upstream.RunTestCreateWithTTL),
	"DelayedWatchDelivery":                       plain(upstream.RunTestDelayedWatchDelivery),
	"DeleteTriggerWatch":                         plain(upstream.RunTestDeleteTriggerWatch),
	"DeleteWithConflict":                         plain(upstream.RunTestDeleteWithConflict),
	"DeleteWithSuggestion":                       plain(upstream.RunTestDeleteWithSuggestion),
	"DeleteWithSuggestionAndConflict":            plain(upstream.RunTestDeleteWithSuggestionAndConflict),
	"DeleteWithSuggestionOfDeletedObject":        plain(upstream.RunTestDeleteWithSuggestionOfDeletedObject),
	"GuaranteedUpdateWithConflict":               plain(upstream.RunTestGuaranteedUpdateWithConflict),
	"GuaranteedUpdateWithSuggestionAndConflict":  plain(upstream.RunTestGuaranteedUpdateWithSuggestionAndConflict),
	"GuaranteedUpdateWithTTL":                    plain(upstream.RunTestGuaranteedUpdateWithTTL),
	"KeySchema":                                  plain(upstream.RunTestKeySchema),
	"NamespaceScopedWatch":                       plain(upstream.RunTestNamespaceScopedWatch),
	"PreconditionalDeleteWithOnlySuggestionPass": plain(upstream.RunTestPreconditionalDeleteWithOnlySuggestionPass),
	"PreconditionalDeleteWithSuggestion":         plain(upstream.RunTestPreconditionalDeleteWithSuggestion),
	"SendInitialEventsBackwardCompatibility":     plain(upstream.RunSendInitialEventsBackwardCompatibility),
	"UnconditionalDelete":                        plain(upstream.RunTestUnconditionalDelete),
	"ValidateDeletionWithOnlySuggestionValid":    plain(upstream.RunTestValidateDeletionWithOnlySuggestionValid),
	"ValidateDeletionWithSuggestion":             plain(upstream.RunTestValidateDeletionWithSuggestion),
	"Watch":                                      plain(upstream.RunTestWatch),
	"WatchContextCancel":                         plain(upstream.RunTestWatchContextCancel),
	"WatchFromNonZero":                           plain(upstream.RunTestWatchFromNonZero),
	"WatchInitializationSignal":                  plain(upstream.RunTestWatchInitializationSignal),
	"WatcherTimeout":                             plain(upstream.RunTestWatcherTimeout),

	"GuaranteedUpdateChecksStoredData":  transforming(upstream.RunTestGuaranteedUpdateChecksStoredData),
	"ListResourceVersionMatch":          transforming(upstream.RunTestListResourceVersionMatch),
	"TransformationFailure":             transforming(upstream.RunTestTransformationFailure),
	"WatchError":                        transforming(upstream.RunTestWatchError),
	"WatchErrorIsBlockingFurtherEvents": transforming(upstream.RunWatchErrorIsBlockingFurtherEvents),

	"Create": func(t *testing.T, s *store) {
		upstream.RunTestCreate(t.Context(), t, s, s.requireKey)
	},
	"DeleteExpectedTransformOrDecodeError": func(t *testing.T, s *store) {
		upstream.RunTestDeleteExpectedTransformOrDecodeError(t.Context(), t, s, s.transformer.failing.Store)
	},
	"DeleteOnce": func(t *testing.T, s *store) {
		upstream.RunTestDeleteOnce(t.Context(), t, s, "", s.codec)
	},
	"DeleteWithConflictAndMissingExpectedTransformOrDecodeError": func(t *testing.T, s *store) {
		upstream.RunTestDeleteWithConflictAndMissingExpectedTransformOrDecodeError(t.Context(), t, s, s.transformer.failing.Store)
	},
	"DeleteWithSuggestionAndMissingExpectedTransformOrDecodeError": func(t *testing.T, s *store) {
		upstream.RunTestDeleteWithSuggestionAndMissingExpectedTransformOrDecodeError(t.Context(), t, s)
	},
	"Get": func(t *testing.T, s *store) {
		upstream.RunTestGet(t.Context(), t, s, s.increaseRevision)
	},
	"GetListNonRecursive": func(t *testing.T, s *store) {
		upstream.RunTestGetListNonRecursive(t.Context(), t, s.increaseRevision, s)
	},
	"GuaranteedUpdate": func(t *testing.T, s *store) {
		upstream.RunTestGuaranteedUpdate(t.Context(), t, s, s.requireKey)
	},
	"ListContinuationWithFilter": func(t *testing.T, s *store) {
		upstream.RunTestListContinuationWithFilter(t.Context(), t, s, nil)
	},
	"ListPaginationRareObject": func(t *testing.T, s *store) {
		upstream.RunTestListPaginationRareObject(t.Context(), t, s, nil)
	},
	"OptimisticConcurrency": func(t *testing.T, s *store) {
		upstream.RunTestOptimisticConcurrency(t.Context(), t, s, false /* watchCacheEnabled */, s.writes)
	},
	"ProgressNotify": func(t *testing.T, s *store) {
		upstream.RunOptionalTestProgressNotify(t.Context(), t, s, s.increaseRevision)
	},
	"Stats": func(t *testing.T, s *store) {
		upstream.RunTestStats(t.Context(), t, s, s.codec, &s.transformer, false)
	},
	"UpdateOnce": func(t *testing.T, s *store) {
		upstream.RunTestUpdateOnce(t.Context(), t, s, "", s.codec)
	},
	"WatchDeleteEventObjectHaveLatestRV": func(t *testing.T, s *store) {
		upstream.RunTestWatchDeleteEventObjectHaveLatestRV(t.Context(), t, s, true /* isNamespaceScoped */, false /* watchWithoutPrevKV */, nil)
	},
	"WatchFromZero": func(t *testing.T, s *store) {
		upstream.RunTestWatchFromZero(t.Context(), t, s, s.compact)
	},
	"WatchMultiKeyTransaction": func(t *testing.T, s *store) {
		upstream.RunTestWatchMultiKeyTransaction(t.Context(), t, s, s.client.Client)
	},
	"WatchResync": func(t *testing.T, s *store) {
		upstream.RunTestWatchResync(t.Context(), t, s, false /* isCacher */, false /* syncBackground */, s.compact, nil, nil)
	},
	"WatchWithoutPrevKV": func(t *testing.T, s *store) {
		upstream.RunTestWatchDeleteEventObjectHaveLatestRV(t.Context(), t, s, true /* isNamespaceScoped */, true /* watchWithoutPrevKV */, nil)
	},
	"WatchWithoutPrevKVReverseError": func(t *testing.T, s *store) {
		unparsable := errors.New("the test made this key unparsable")
		s.reverseKey = func(string) (string, string, error) { return "", "", unparsable }
		s.open(t, "")
		upstream.RunTestWatchWithoutPrevKVReverseError(t.Context(), t, s, unparsable)
	},
	"WatchWithUnsafeDelete": func(t *testing.T, s *store) {
		upstream.RunTestWatchWithUnsafeDelete(t.Context(), t, s, corruptObjectError(t))
	},
}

func plain(run func(context.Context, *testing.T, storage.Interface)) test {
	return func(t *testing.T, s *store) { run(t.Context(), t, s) }
}

func transforming(run func(context.Context, *testing.T, upstream.InterfaceWithPrefixTransformer)) test {
	return func(t *testing.T, s *store) { run(t.Context(), t, s) }
}
