package io.kvorum.node.proxy.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.IntervalIndex;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.proto.etcd.RangeRequest;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Caches the responses to serializable reads.
///
/// A cached response is never older than an acknowledged write of the same key through this proxy.
/// A write evicts what it touches before its client gets the response, and a response read before
/// the latest such write is not cached. Writes that bypass the proxy become visible when the entry
/// expires, or when a linearizable read refreshes it.
final class RangeCache {

  private static final int MAX_ANSWERS = 2_048;
  private static final int MAX_ANSWER_BYTES = 256 << 10;

  /// The maximum age of an entry: about the worst staleness of a lagging member.
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final LongSupplier clock;
  private final long maxBytes;

  /// In access order.
  private final LinkedHashMap<ByteString, Answer> answers = new LinkedHashMap<>(16, 0.75f, true);

  private final IntervalIndex<Answer> ranges = new IntervalIndex<>();
  private long bytes;

  /// The revision of the newest write that went through this proxy.
  private long newestWrite;

  /// How often the cache was cleared by [#forget].
  private long generation;

  private record Answer(
      ByteString request, KeyRange range, RawMessage raw, long revision, long readNanos) {}

  /// @param clock nanoseconds
  RangeCache(LongSupplier clock, long maxBytes) {
    this.clock = clock;
    this.maxBytes = maxBytes;
  }

  /// Returns the cache key of a request, or null if its response is not cacheable.
  static @Nullable ByteString key(RangeRequest request) {
    return request.getKey().isEmpty()
        ? null
        : request.toBuilder().setSerializable(true).build().toByteString();
  }

  /// When a request was sent. Its response is not cached if the cache was cleared since.
  record Asked(long nanos, long generation) {}

  synchronized Asked asked() {
    return new Asked(clock.getAsLong(), generation);
  }

  /// Whether a response is small enough to cache.
  static boolean mayBeKept(RawMessage raw) {
    return raw.length() <= MAX_ANSWER_BYTES;
  }

  synchronized int size() {
    return answers.size();
  }

  /// Returns the cached response, or null if there is none or it has expired.
  synchronized @Nullable RawMessage find(ByteString key) {
    Answer answer = answers.get(key);
    if (answer == null) {
      return null;
    }
    if (clock.getAsLong() - answer.readNanos() > MAX_AGE_NANOS) {
      remove(answer);
      return null;
    }
    return answer.raw();
  }

  /// Caches a response.
  ///
  /// @param revision the store's revision when it was read
  /// @param asked when the request was sent
  synchronized void keep(ByteString key, RawMessage raw, long revision, Asked asked) {
    Answer before = answers.get(key);
    if (!mayBeKept(raw)
        || asked.generation() != generation
        || revision < newestWrite
        || (before != null && before.revision() > revision)) {
      return;
    }
    if (before != null) {
      remove(before);
    }
    var answer = new Answer(key, range(key), raw, revision, asked.nanos());
    answers.put(key, answer);
    ranges.add(answer.range(), answer);
    bytes += size(answer);
    trim();
  }

  private static KeyRange range(ByteString key) {
    try {
      RangeRequest request = RangeRequest.parseFrom(key);
      return KeyRange.of(
          Bytes.wrap(request.getKey().toByteArray()),
          Bytes.wrap(request.getRangeEnd().toByteArray()));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a key is a request", e);
    }
  }

  private static long size(Answer answer) {
    return answer.raw().length() + 2L * answer.request().size();
  }

  private void trim() {
    Iterator<Map.Entry<ByteString, Answer>> oldest = answers.entrySet().iterator();
    while ((answers.size() > MAX_ANSWERS || bytes > maxBytes) && oldest.hasNext()) {
      Answer answer = oldest.next().getValue();
      oldest.remove();
      dropped(answer);
    }
  }

  private void remove(Answer answer) {
    answers.remove(answer.request());
    dropped(answer);
  }

  private void dropped(Answer answer) {
    ranges.remove(answer.range(), answer);
    bytes -= size(answer);
  }

  /// Evicts the entries that cover a written key.
  synchronized void written(ByteString key, long revision) {
    newestWrite = Math.max(newestWrite, revision);
    if (answers.isEmpty()) {
      return;
    }
    var touched = new ArrayList<Answer>();
    ranges.forEachOf(Bytes.wrap(key.toByteArray()), touched::add);
    touched.forEach(this::remove);
  }

  /// Clears the cache after a change that revisions do not reflect. Reads in flight are not cached.
  synchronized void forget() {
    generation++;
    List.copyOf(answers.values()).forEach(this::remove);
  }

  /// Clears the cache after a write whose keys are unknown.
  synchronized void written(long revision) {
    newestWrite = Math.max(newestWrite, revision);
    List.copyOf(answers.values()).forEach(this::remove);
  }
}
