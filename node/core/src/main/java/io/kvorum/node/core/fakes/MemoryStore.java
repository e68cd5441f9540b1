package io.kvorum.node.core.fakes;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.SortedTree;
import io.kvorum.node.core.kv.store.WouldWaitException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// An in-memory store that crashes like a real one: it loses any number of whole batches written
/// since the last flush.
public final class MemoryStore implements KvStore {

  /// How many unflushed states are kept for a crash to choose from.
  private static final int MAX_CONTENTS = 64;

  /// One of this many calls that must not wait is rejected.
  private static final int CALLS_PER_REJECTION = 11;

  /// The state after one batch. Spaces that were never written are absent.
  private record Content(Map<Space, SortedTree<byte[]>> spaces, long bytes) {

    static final Content EMPTY = new Content(new EnumMap<>(Space.class), 0);

    SortedTree<byte[]> space(Space space) {
      return spaces.getOrDefault(space, SortedTree.empty());
    }
  }

  /// The states that a crash may leave. The first is flushed; the last is current.
  private final List<Content> contents = new ArrayList<>();

  private boolean closed;
  private long callsThatMustNotWait;
  private long slowReads;

  public MemoryStore() {
    this(Content.EMPTY);
  }

  private MemoryStore(Content content) {
    contents.add(content);
  }

  /// Returns the store after a power loss: only the flushed content.
  public MemoryStore crash() {
    return new MemoryStore(contents.getFirst());
  }

  /// Like `crash()`, but some later batches may also have reached the disk.
  public MemoryStore crash(RandomGenerator random) {
    return new MemoryStore(contents.get(random.nextInt(contents.size())));
  }

  /// Returns a durable copy of the current content, as a snapshot for another member.
  public synchronized MemoryStore checkpoint() {
    return new MemoryStore(contents.getLast());
  }

  @Override
  public Reader latest() {
    return new Reading(present());
  }

  @Override
  public Snapshot snapshot() {
    return new Reading(present());
  }

  @Override
  public Batch newBatch() {
    return new Changes();
  }

  @Override
  public Loader newLoader() {
    return new Changes();
  }

  @Override
  public synchronized void write(Batch batch) {
    Invariant.check(!closed, "a closed store is not written to");
    contents.add(((Changes) batch).applyTo(contents.getLast()));
    if (contents.size() > MAX_CONTENTS) {
      contents.remove(1);
    }
  }

  @Override
  public byte @Nullable [] getCached(Space space, byte[] key) {
    maybeReject();
    return latest().get(space, key);
  }

  /// Pretends that nothing is cached.
  @Override
  public synchronized long slowReads() {
    return ++slowReads;
  }

  @Override
  public void writeAtOnce(Batch batch) {
    maybeReject();
    write(batch);
  }

  private synchronized void maybeReject() {
    if (++callsThatMustNotWait % CALLS_PER_REJECTION == 0) {
      throw new WouldWaitException();
    }
  }

  @Override
  public synchronized void flush() {
    Content last = contents.getLast();
    contents.clear();
    contents.add(last);
  }

  @Override
  public synchronized byte @Nullable [] getPersisted(Space space, byte[] key) {
    return contents.getFirst().space(space).get(key);
  }

  @Override
  public long bytesOnDisk() {
    return present().bytes;
  }

  @Override
  public synchronized void close() {
    closed = true;
  }

  private synchronized Content present() {
    Invariant.check(!closed, "a closed store is not read");
    return contents.getLast();
  }

  private final class Changes implements Loader {

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Change(Space space, byte[] key, byte @Nullable [] value) {}

    private final List<Change> changes = new ArrayList<>();
    private int size;

    @Override
    public void put(Space space, byte[] key, byte[] value) {
      changes.add(new Change(space, key, value));
      size += key.length + value.length;
    }

    @Override
    public void delete(Space space, byte[] key) {
      changes.add(new Change(space, key, null));
      size += key.length;
    }

    @Override
    public int sizeBytes() {
      return size;
    }

    @Override
    public byte @Nullable [] getLive(byte[] key) {
      finish();
      return latest().get(Space.LIVE, key);
    }

    @Override
    public void finish() {
      write(this);
      changes.clear();
    }

    Content applyTo(Content before) {
      var spaces = new EnumMap<>(before.spaces);
      long bytes = before.bytes;
      for (Change change : changes) {
        SortedTree<byte[]> space = spaces.getOrDefault(change.space, SortedTree.empty());
        bytes -= rowBytes(change.key, space.get(change.key)) - rowBytes(change.key, change.value);
        spaces.put(
            change.space,
            change.value == null
                ? space.remove(change.key)
                : space.put(change.key, change.value, 0));
      }
      return new Content(spaces, bytes);
    }

    private static long rowBytes(byte[] key, byte @Nullable [] value) {
      return value == null ? 0 : key.length + value.length;
    }
  }

  /// A reference-counted reader of one state. Use after the last `close` fails, as in a real store.
  private static final class Reading implements Snapshot {

    private final Content content;
    private int holders = 1;

    Reading(Content content) {
      this.content = content;
    }

    @Override
    public byte @Nullable [] get(Space space, byte[] key) {
      return open().space(space).get(key);
    }

    @Override
    public Cursor cursor(Space space, byte[] from, byte @Nullable [] to) {
      return new TreeCursor(open().space(space).walk(), from, to);
    }

    @Override
    public Snapshot cached() {
      return this;
    }

    @Override
    public synchronized boolean maybeRetain() {
      if (holders == 0) {
        return false;
      }
      holders++;
      return true;
    }

    @Override
    public synchronized void close() {
      holders--;
      Invariant.check(holders >= 0, "a snapshot is closed once by each holder");
    }

    private synchronized Content open() {
      Invariant.check(holders > 0, "a closed snapshot is not read");
      return content;
    }
  }

  private static final class TreeCursor implements Cursor {

    private final SortedTree.Walk<byte[]> walk;
    private final byte[] from;
    private final byte @Nullable [] to;
    private boolean started;

    TreeCursor(SortedTree.Walk<byte[]> walk, byte[] from, byte @Nullable [] to) {
      this.walk = walk;
      this.from = from;
      this.to = to;
    }

    @Override
    public boolean next() {
      if (!started) {
        return seek(from);
      }
      return walk.next() && isInside();
    }

    @Override
    public boolean seek(byte[] key) {
      started = true;
      return walk.seek(Arrays.compareUnsigned(key, from) < 0 ? from : key) && isInside();
    }

    @Override
    public byte[] key() {
      return walk.key();
    }

    @Override
    public byte[] value() {
      return walk.value();
    }

    @Override
    public void close() {}

    private boolean isInside() {
      return to == null || Arrays.compareUnsigned(walk.key(), to) < 0;
    }
  }
}
