package kubernetes

import (
	"context"
	"fmt"
	"path"
	"sync"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/apiserver/pkg/storage"
)

// A watch of RunWatchSemantics gets far fewer events than this.
const maxQueuedEvents = 100

// deliveringStore returns from Create only when the namespace's watch has queued one more event.
// RunWatchSemantics waits only 150 ms for an event, and a busy machine can pause the member for longer.
type deliveringStore struct {
	storage.Interface
	queues sync.Map // of chan watch.Event, by watched key
}

func (s *deliveringStore) Watch(ctx context.Context, key string, options storage.ListOptions) (watch.Interface, error) {
	source, err := s.Interface.Watch(ctx, key, options)
	if err != nil {
		return nil, err
	}
	queue := make(chan watch.Event, maxQueuedEvents)
	s.queues.Store(key, queue)
	go func() {
		defer close(queue)
		for event := range source.ResultChan() {
			queue <- event
		}
	}()
	return queuedWatch{source, queue}, nil
}

func (s *deliveringStore) Create(ctx context.Context, key string, object, created runtime.Object, ttl uint64) error {
	found, watched := s.queues.Load(path.Dir(key))
	queue, _ := found.(chan watch.Event)
	before := len(queue)
	if err := s.Interface.Create(ctx, key, object, created, ttl); err != nil || !watched {
		return err
	}
	delivered := func(context.Context) (bool, error) { return len(queue) > before, nil }
	if err := wait.PollUntilContextTimeout(ctx, pollInterval, wait.ForeverTestTimeout, true, delivered); err != nil {
		return fmt.Errorf("no event for %s: %w", key, err)
	}
	return nil
}

type queuedWatch struct {
	watch.Interface
	queue chan watch.Event
}

func (w queuedWatch) ResultChan() <-chan watch.Event { return w.queue }
