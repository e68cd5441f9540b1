package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.core.kv.model.TimeNote;
import io.kvorum.node.core.kv.store.KvStore.Space;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The rows of holds and of the revision clock. They are in META.
///
/// | letter | name | value |
/// |---|---|---|
/// | `L` | | the list of holds |
/// | `N` | | revision and time of the newest note; compaction leaves it |
/// | `T` | revision (8) | the time of a note |
public final class ArchiveRows {
  private static final byte[] HOLDS = Rows.meta('L', Rows.NOTHING);
  private static final byte[] NEWEST_NOTE = Rows.meta('N', Rows.NOTHING);
  private static final int INITIAL_BYTES = 32;

  private ArchiveRows() {}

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

  public static Optional<TimeNote> newestNote(KvStore.Reader reader) {
    return Optional.ofNullable(reader.get(Space.META, NEWEST_NOTE))
        .map(ByteReader::new)
        .map(fields -> new TimeNote(fields.i64(), fields.i64()));
  }

  /// Adds a note as the newest.
  public static void putNote(KvStore.Batch batch, TimeNote note) {
    var newest = new ByteWriter(2 * Long.BYTES).i64(note.revision()).i64(note.unixMillis());
    batch.put(Space.META, NEWEST_NOTE, newest.toArray());
    batch.put(Space.META, noteKey(note.revision()), number(note.unixMillis()));
  }

  private static byte[] noteKey(long revision) {
    return Rows.meta('T', number(revision));
  }

  /// Returns a cursor over the notes from one revision up to, and without, another.
  public static KvStore.Cursor notes(KvStore.Reader reader, long from, long to) {
    return reader.passing(Space.META, noteKey(from), noteKey(Math.max(from, to)));
  }

  /// The note under the cursor.
  public static TimeNote note(KvStore.Cursor notes) {
    return new TimeNote(new ByteReader(notes.key(), 1).i64(), new ByteReader(notes.value()).i64());
  }

  static byte[] number(long number) {
    return new ByteWriter(Long.BYTES).i64(number).toArray();
  }
}
