package io.kvorum.node.core.kv;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// A store with a deliberate bug in how history is kept, to prove that the model finds it.
final class FaultyStore {
  enum Bug {
    /// A compaction drops all rows below the one that it removes, also those that are still
    /// visible.
    DROPS_WHOLE_SEGMENTS,
    /// A view loses what a later compaction removes.
    VIEW_OUTLIVES_ITS_ROWS,
    /// A key that is deleted, and perhaps created again, forgets its earlier versions.
    LOSES_CLOSED_TRAILS
  }

  private FaultyStore() {}

  /// A sound store that runs `action` between finding a row and returning it.
  static KvStore interrupting(Runnable action) {
    var store = new MemoryStore();
    return intercept(
        KvStore.class,
        store,
        (method, _) ->
            method.equals("latest")
                ? intercept(
                    KvStore.Reader.class,
                    store.latest(),
                    (_, _) -> {
                      // This reader keeps the rows of the moment at which it was made.
                      action.run();
                      return null;
                    })
                : null);
  }

  static KvStore with(Bug bug) {
    var store = new MemoryStore();
    return intercept(
        KvStore.class,
        store,
        (method, arguments) ->
            switch (method) {
              case "newBatch" -> new Wrapped(bug, store, store.newBatch());
              case "write", "writeAtOnce" -> {
                store.write(((Wrapped) Objects.requireNonNull(arguments[0])).batch());
                yield true;
              }
              case "snapshot" ->
                  bug == Bug.VIEW_OUTLIVES_ITS_ROWS
                      ? intercept(
                          KvStore.Snapshot.class,
                          store.snapshot(),
                          (read, range) ->
                              read.equals("passing")
                                  ? store
                                      .latest()
                                      .passing(
                                          Space.HISTORY,
                                          range.length > 1 ? (byte[]) range[1] : Rows.NOTHING,
                                          null)
                                  : null)
                      : null;
              default -> null;
            });
  }

  private record Wrapped(Bug bug, MemoryStore store, KvStore.Batch batch) implements KvStore.Batch {
    @Override
    public void put(Space space, byte[] key, byte[] value) {
      if (bug != Bug.LOSES_CLOSED_TRAILS || space != Space.VERSIONS) {
        batch.put(space, key, value);
      }
    }

    @Override
    public void delete(Space space, byte[] key) {
      batch.delete(space, key);
      if (bug == Bug.DROPS_WHOLE_SEGMENTS && space == Space.HISTORY) {
        try (KvStore.Cursor below = store.latest().cursor(space, Rows.NOTHING, key)) {
          while (below.next()) {
            batch.delete(space, below.key());
          }
        }
      }
    }

    @Override
    public int sizeBytes() {
      return batch.sizeBytes();
    }
  }

  /// @param override answers a call, or returns null to leave it to the target
  private static <T> T intercept(
      Class<T> type, T target, BiFunction<String, Object[], @Nullable Object> override) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              Object answer =
                  override.apply(method.getName(), arguments == null ? new Object[0] : arguments);
              try {
                return answer != null ? answer : method.invoke(target, arguments);
              } catch (InvocationTargetException e) {
                throw Objects.requireNonNull(e.getCause());
              }
            }));
  }
}
