package io.kvorum.node.core.kv;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.store.KvStore;

/// A home for scripts whose store is in memory.
final class MemoryStoreProvider implements KvScript.StoreProvider {

  @Override
  public KvStore open() {
    return new MemoryStore();
  }

  @Override
  public KvStore crash(KvStore store) {
    MemoryStore left = ((MemoryStore) store).crash();
    store.close();
    return left;
  }
}
