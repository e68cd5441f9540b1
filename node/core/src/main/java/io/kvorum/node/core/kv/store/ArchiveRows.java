package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.Epoch;
import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.core.kv.model.TimeSample;
import io.kvorum.node.core.kv.store.KvStore.Space;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The rows of epochs, of holds and of the revision clock. They are in META.
///
/// | letter | name | value |
/// |---|---|---|
/// | `E` | | the list of epochs |
/// | `L` | | the list of holds |
/// | `N` | | revision and time of the newest sample; compaction leaves it |
/// | `T` | revision (8) | the time of a sample |
public final class ArchiveRows {
  private static final byte[] EPOCHS = Rows.meta('E', Rows.NOTHING);
  private static final byte[] HOLDS = Rows.meta('L', Rows.NOTHING);
  private static final byte[] NEWEST_SAMPLE = Rows.meta('N', Rows.NOTHING);
  private static final int INITIAL_BYTES = 32;

  private ArchiveRows() {}

  /// The last epochs, oldest first.
  public static List<Epoch> epochs(KvStore.Reader reader) {
    byte[] row = reader.get(Space.META, EPOCHS);
    var epochs = new ArrayList<Epoch>();
    if (row != null) {
      var fields = new ByteReader(row);
      while (fields.position() < row.length) {
        epochs.add(new Epoch(fields.i64(), fields.i64()));
      }
    }
    return List.copyOf(epochs);
  }

  public static void putEpochs(KvStore.Batch batch, List<Epoch> epochs) {
    var row = new ByteWriter(2 * Long.BYTES * epochs.size());
    epochs.forEach(epoch -> row.i64(epoch.id()).i64(epoch.firstIndex()));
    batch.put(Space.META, EPOCHS, row.toArray());
  }

  /// The replicated holds, sorted by archive.
  public static List<Hold> holds(KvStore.Reader reader) {
    byte[] row = reader.get(Space.META, HOLDS);
    var holds = new ArrayList<Hold>();
    if (row != null) {
      var fields = new ByteReader(row);
      while (fields.position() < row.length) {
        holds.add(new Hold(fields.text(), fields.i64(), fields.i64()));
      }
    }
    return List.copyOf(holds);
  }

  public static void putHolds(KvStore.Batch batch, List<Hold> holds) {
    var row = new ByteWriter(INITIAL_BYTES);
    for (Hold hold : holds) {
      row.text(hold.archive()).i64(hold.firstRevision()).i64(hold.maxBytes());
    }
    batch.put(Space.META, HOLDS, row.toArray());
  }

  public static Optional<TimeSample> newestSample(KvStore.Reader reader) {
    return Optional.ofNullable(reader.get(Space.META, NEWEST_SAMPLE))
        .map(ByteReader::new)
        .map(fields -> new TimeSample(fields.i64(), fields.i64()));
  }

  /// Adds a sample as the newest.
  public static void putSample(KvStore.Batch batch, TimeSample sample) {
    var newest = new ByteWriter(2 * Long.BYTES).i64(sample.revision()).i64(sample.unixMillis());
    batch.put(Space.META, NEWEST_SAMPLE, newest.toArray());
    batch.put(Space.META, sampleKey(sample.revision()), number(sample.unixMillis()));
  }

  private static byte[] sampleKey(long revision) {
    return Rows.meta('T', number(revision));
  }

  /// Returns a cursor over the samples from one revision up to, and without, another.
  public static KvStore.Cursor samples(KvStore.Reader reader, long from, long to) {
    return reader.passing(Space.META, sampleKey(from), sampleKey(Math.max(from, to)));
  }

  /// The sample under the cursor.
  public static TimeSample sample(KvStore.Cursor samples) {
    return new TimeSample(
        new ByteReader(samples.key(), 1).i64(), new ByteReader(samples.value()).i64());
  }

  static byte[] number(long number) {
    return new ByteWriter(Long.BYTES).i64(number).toArray();
  }
}
