package io.kvorum.node.datadir.offline;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.RandomCommands;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryType;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/// The log of a member from index 2 on, and the state that it must lead to.
public final class MemberHistory {
  static final long TERM = 2;

  final MemoryStore store = new MemoryStore();
  private final KvStateMachine kv = KvStateMachine.open(store);
  private final List<Entry> entries = new ArrayList<>();

  public MemberHistory() {
    kv.apply(List.of(new Committed.RecordsEntry(1, 1, List.of()))).view().close();
  }

  public Entry add(Command command) {
    Entry entry = entry(lastIndex() + 1, command);
    entries.add(entry);
    apply(kv, List.of(entry));
    return entry;
  }

  List<Entry> addRandom(int count, RandomGenerator random) {
    var commands = new RandomCommands(random);
    var added = new ArrayList<Entry>();
    for (int i = 0; i < count; i++) {
      added.add(add(commands.next(revision())));
    }
    return added;
  }

  static Command put(String key, String value) {
    return Command.Put.of(Bytes.utf8(key), Bytes.utf8(value));
  }

  static Entry entry(long index, Command command) {
    return new Entry(TERM, index, EntryType.COMMAND, CommandCodec.encode(index, command));
  }

  static void apply(KvStateMachine kv, List<Entry> entries) {
    List<Committed> batch =
        entries.stream()
            .<Committed>map(
                entry -> new Committed.CommandEntry(entry.index(), entry.term(), entry.data()))
            .toList();
    kv.apply(batch).view().close();
  }

  List<Entry> entries() {
    return List.copyOf(entries);
  }

  long lastIndex() {
    return kv.appliedIndex();
  }

  ReadView view() {
    return kv.view();
  }

  long revision() {
    try (ReadView view = view()) {
      return view.revision();
    }
  }

  long hash() {
    try (ReadView view = view()) {
      return Integer.toUnsignedLong(((Outcome.Hashed) view.hash(0)).hash());
    }
  }

  public Path save(Path file) {
    try (ReadView view = view()) {
      var _ = SavedBackup.write(view, file, new OfflineProgress("saving"));
    }
    return file;
  }
}
