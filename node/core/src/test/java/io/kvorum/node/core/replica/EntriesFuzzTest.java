package io.kvorum.node.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.apply.FeatureLevelException;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryType;
import io.kvorum.testkit.fuzz.FuzzTarget;
import io.kvorum.testkit.fuzz.FuzzedParser;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Gatherers;

/// Any log of commands and membership changes can be applied, in one batch or in many.
final class EntriesFuzzTest extends FuzzTarget {

  private static final int ENTRIES_PER_SEED = 12;
  private static final int MAX_SEED_ENTRY_BYTES = 200;

  @Override
  protected List<FuzzedParser> parsers() {
    // A member stops if all members have claimed a feature level that it lacks.
    var parser = FuzzedParser.ofBytes(EntriesFuzzTest::apply, FeatureLevelException.class);
    AnyLogTest.log(new SplittableRandom(1)).stream()
        .filter(entry -> entry.data().length <= MAX_SEED_ENTRY_BYTES)
        .map(entry -> tagged(entry.type() == EntryType.MEMBERSHIP ? 'm' : 'c', entry.data()))
        .gather(Gatherers.windowFixed(ENTRIES_PER_SEED))
        .forEach(entries -> parser.seeds(join(entries)));
    return List.of(parser);
  }

  private static void apply(byte[] input) {
    var log = new ArrayList<Entry>();
    for (byte[] part : split(input)) {
      EntryType type = part[0] == 'm' ? EntryType.MEMBERSHIP : EntryType.COMMAND;
      log.add(new Entry(1, log.size() + 2L, type, untagged(part)));
      if (CommandCodec.read(untagged(part))
          instanceof CommandCodec.Content.Valid(Command command)) {
        assertThat(CommandCodec.decode(CommandCodec.encode(1, command))).isEqualTo(command);
      }
    }
    if (log.isEmpty()) {
      return;
    }
    var single = new AnyLogTest.Member(new ApplyBounds(16 << 20, 32 << 20, 1 << 20));
    log.forEach(entry -> single.apply(List.of(entry)));
    var batched = new AnyLogTest.Member(new ApplyBounds(200, 5_000, 1 << 20));
    batched.apply(log);
    assertThat(batched.rows()).isEqualTo(single.rows());
    batched.restart(new SplittableRandom(input.length));
  }
}
