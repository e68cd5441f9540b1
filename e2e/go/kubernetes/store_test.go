package kubernetes

import (
	"context"
	"errors"
	"flag"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apiserver/pkg/apis/example"
	examplev1 "k8s.io/apiserver/pkg/apis/example/v1"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/etcd3"
	upstream "k8s.io/apiserver/pkg/storage/testing"
	"k8s.io/apiserver/pkg/storage/value"
	"k8s.io/utils/clock"
)

const pollInterval = 10 * time.Millisecond

var (
	endpoint = flag.String("endpoint", "", "the member's client address; the tests delete all its keys")
	pods     = schema.GroupResource{Resource: "pods"}
)

// store is Kubernetes' etcd3 store on the member, with the hooks that the tests ask for.
type store struct {
	storage.Interface
	client      *kubernetes.Client
	reads       *upstream.KVRecorder
	writes      *upstream.KubernetesRecorder
	reverseKey  storage.ReverseKeyFunc
	compactions int64
	codec       runtime.Codec
	transformer replaceableTransformer
}

// newStore connects to the member and deletes the keys of the previous test.
func newStore(t *testing.T) *store {
	client, err := kubernetes.New(clientv3.Config{Endpoints: []string{*endpoint}})
	require.NoError(t, err)
	t.Cleanup(func() { client.Close() })
	_, err = client.KV.Delete(t.Context(), "", clientv3.WithPrefix())
	require.NoError(t, err)

	scheme := runtime.NewScheme()
	require.NoError(t, errors.Join(example.AddToScheme(scheme), examplev1.AddToScheme(scheme)))
	s := &store{
		client:     client,
		reads:      upstream.NewKVRecorder(client.KV, nil),
		writes:     upstream.NewKubernetesRecorder(client.Kubernetes),
		reverseKey: upstream.PodReverseKeyFunc("/pods", true),
		codec:      serializer.NewCodecFactory(scheme).LegacyCodec(examplev1.SchemeGroupVersion),
	}
	client.KV, client.Kubernetes = s.reads, s.writes
	s.transformer.current.Store(new(value.Transformer(newPrefixTransformer())))
	s.open(t, "")
	return s
}

// open builds the etcd3 store under a key prefix, with the current feature gates.
func (s *store) open(t *testing.T, prefix string) {
	compactor := etcd3.NewCompactor(s.client.Client, 0, clock.RealClock{}, nil)
	t.Cleanup(compactor.Stop)
	var versioner storage.APIObjectVersioner
	opened, err := etcd3.New(s.client, compactor, s.codec,
		new(example.Pod).DeepCopyObject, new(example.PodList).DeepCopyObject,
		s.reverseKey, prefix, "/pods/", pods, &s.transformer,
		etcd3.NewDefaultLeaseManagerConfig(), etcd3.NewDefaultDecoder(s.codec, versioner), versioner)
	require.NoError(t, err)
	t.Cleanup(opened.Close)
	s.Interface = opened
}

func (s *store) requireKey(ctx context.Context, t *testing.T, key string) {
	response, err := s.client.KV.Get(ctx, key)
	require.NoError(t, err)
	require.Len(t, response.Kvs, 1, key)
}

func (s *store) increaseRevision(ctx context.Context, t *testing.T) int64 {
	response, err := s.client.KV.Put(ctx, "unrelated", "")
	require.NoError(t, err)
	return response.Header.Revision
}

// compact compacts as an API server does, and waits until the store has noticed it.
func (s *store) compact(ctx context.Context, t *testing.T, resourceVersion string) {
	revision, err := strconv.ParseInt(resourceVersion, 10, 64)
	require.NoError(t, err)
	_, _, _, err = etcd3.Compact(ctx, s.client.Client, s.compactions, revision)
	require.NoError(t, err)
	s.compactions++
	require.Eventually(t, func() bool { return s.CompactRevision() == revision },
		wait.ForeverTestTimeout, pollInterval, "the store did not notice the compaction")
}

func (s *store) UnderlyingStorage() storage.Interface { return s.Interface }

func (s *store) UpdateTransformer(modify upstream.TransformerModifier) (undo func()) {
	current := &s.transformer.current
	previous := current.Swap(new(modify(*current.Load())))
	return func() { current.Store(previous) }
}

func (s *store) UpdatePrefixTransformer(modify upstream.PrefixTransformerModifier) (undo func()) {
	return s.UpdateTransformer(func(value.Transformer) value.Transformer { return modify(newPrefixTransformer()) })
}

func newPrefixTransformer() *upstream.PrefixTransformer {
	return upstream.NewPrefixTransformer([]byte("stored:"), false)
}

// replaceableTransformer lets a test change the transformer of an open store, or fail its reads.
type replaceableTransformer struct {
	current atomic.Pointer[value.Transformer]
	failing atomic.Bool
}

func (r *replaceableTransformer) TransformFromStorage(ctx context.Context, stored []byte, key value.Context) ([]byte, bool, error) {
	if r.failing.Load() {
		return nil, false, errors.New("the test made this value unreadable")
	}
	return (*r.current.Load()).TransformFromStorage(ctx, stored, key)
}

func (r *replaceableTransformer) TransformToStorage(ctx context.Context, object []byte, key value.Context) ([]byte, error) {
	return (*r.current.Load()).TransformToStorage(ctx, object, key)
}

// corruptObjectError provokes etcd3's error for an unreadable value, because its type is private.
func corruptObjectError(t *testing.T) error {
	_, _, err := etcd3.WithCorruptObjErrorHandlingTransformer(newPrefixTransformer()).
		TransformFromStorage(t.Context(), []byte("no prefix"), value.DefaultContext{})
	require.Error(t, err)
	return err
}
