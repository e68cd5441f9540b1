package io.kvorum.node.ctl.migrate;

import com.google.protobuf.ByteString;
import io.kvorum.node.ctl.client.KeyMergeJoin;
import io.kvorum.node.ctl.client.KeyPager;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.GoText;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/// Compares source and target key by key, each at its own revision.
final class MigrationVerifier {

  /// How many differences are reported in detail.
  private static final int NAMED_MAX = 10;

  /// The result of a comparison.
  ///
  /// @param digest the SHA-256 of the compared data in the source
  /// @param differences descriptions of some of the differences
  record Result(long keys, long different, String digest, List<String> differences) {
    Result {
      differences = List.copyOf(differences);
    }

    boolean isEqual() {
      return different == 0;
    }
  }

  private final boolean revisionsToo;
  private final ProgressReporter progress;
  private final MessageDigest digest = sha256();
  private final List<String> named = new ArrayList<>();
  private long keys;
  private long different;

  /// @param revisionsToo whether create and mod revisions and versions must be equal as well
  MigrationVerifier(boolean revisionsToo, ProgressReporter progress) {
    this.revisionsToo = revisionsToo;
    this.progress = progress;
  }

  Result run(KeyPager source, KeyPager target) throws CtlFailure, IOException {
    var pairs = new KeyMergeJoin(source, target);
    for (KeyMergeJoin.Pair pair = pairs.next(); pair != null; pair = pairs.next()) {
      switch (pair) {
        case KeyMergeJoin.Pair.SourceOnly(KeyValue from) -> {
          count(from);
          differs(from.getKey(), "missing in the target");
        }
        case KeyMergeJoin.Pair.TargetOnly(KeyValue to) -> differs(to.getKey(), "not in the source");
        case KeyMergeJoin.Pair.Both(KeyValue from, KeyValue to) -> {
          count(from);
          compare(from, to);
        }
      }
      progress.maybeReport(() -> "%d keys compared".formatted(keys));
    }
    return new Result(keys, different, HexFormat.of().formatHex(digest.digest()), named);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  private void count(KeyValue pair) {
    keys++;
    for (ByteString bytes : List.of(pair.getKey(), pair.getValue())) {
      digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.size()).flip());
      digest.update(bytes.asReadOnlyByteBuffer());
    }
    var numbers = ByteBuffer.allocate(4 * Long.BYTES).putLong(pair.getLease());
    if (revisionsToo) {
      numbers
          .putLong(pair.getCreateRevision())
          .putLong(pair.getModRevision())
          .putLong(pair.getVersion());
    }
    digest.update(numbers.flip());
  }

  private void compare(KeyValue from, KeyValue to) {
    if (!from.getValue().equals(to.getValue())) {
      differs(from.getKey(), "the value differs");
    } else if (from.getLease() != to.getLease()) {
      differs(
          from.getKey(),
          "lease %016x in the source, %016x in the target"
              .formatted(from.getLease(), to.getLease()));
    } else if (revisionsToo && !from.equals(to)) {
      differs(
          from.getKey(),
          "create revision, mod revision and version are %d, %d, %d in the source but %d, %d, %d in the target"
              .formatted(
                  from.getCreateRevision(),
                  from.getModRevision(),
                  from.getVersion(),
                  to.getCreateRevision(),
                  to.getModRevision(),
                  to.getVersion()));
    }
  }

  private void differs(ByteString key, String how) {
    different++;
    if (named.size() < NAMED_MAX) {
      named.add(GoText.quote(key) + ": " + how);
    }
  }
}
