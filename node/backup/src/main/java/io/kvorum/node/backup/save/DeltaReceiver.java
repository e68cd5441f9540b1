package io.kvorum.node.backup.save;

import com.google.protobuf.ByteString;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.delta.DeltaWriter;
import io.kvorum.node.etcdformat.KeyBucket;
import io.kvorum.node.etcdformat.LeasesAndAccounts;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.archive.ChangesEnd;
import io.kvorum.node.proto.archive.ChangesRequest;
import io.kvorum.node.proto.archive.ChangesResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Saves the changes after a backup in a local file, and checks that no revision is missing.
final class DeltaReceiver {

  private final BackupManifest.Contents before;
  private final LastChanges last;
  private final List<BackupRow> state = new ArrayList<>();
  private long revision;
  private long storeRevision;
  private long v2Bytes;
  private boolean skipped;
  private @Nullable ChangesEnd end;

  /// A whole delta, and the member's time when it was read.
  record Received(BackupManifest.Contents contents, Instant time) {}

  DeltaReceiver(BackupManifest.Contents before) {
    this.before = before;
    last = new LastChanges(before.lastChanges());
    revision = before.revision();
  }

  /// Receives one delta. Empty if the store does not have all revisions of it.
  ///
  /// @param knownV2 the hash of a tree of API v2 that the delta need not have, or empty
  Optional<Received> receive(LiveStore store, long maxBytes, String knownV2, Path file) {
    try (var writer = new DeltaWriter(file)) {
      var _ =
          store.changes(
              ChangesRequest.newBuilder()
                  .setFirstRevision(before.revision() + 1)
                  .setMaxBytes(maxBytes)
                  .setKnownV2Sha256(knownV2)
                  .build(),
              message -> {
                writer.write(message);
                add(message);
                return true;
              });
    }
    if (end == null || end.getLastRevision() != revision || skipped) {
      return Optional.empty();
    }
    var rows = new LeasesAndAccounts(state);
    var contents =
        new BackupManifest.Contents(
            before.revision(),
            revision,
            end.getCompactRevision(),
            storeRevision,
            rows.sha256(),
            rows.authRevision().orElse(1L),
            rows.accountsSha256(),
            rows.hasUnmanagedUsers(),
            last.marks(),
            end.getV2Sha256().isEmpty()
                ? null
                : new BackupManifest.V2Tree(end.getV2Index(), end.getV2Sha256(), v2Bytes));
    return Optional.of(new Received(contents, Instant.ofEpochMilli(end.getUnixMillis())));
  }

  private void add(ChangesResponse message) {
    if (message.hasHeader()) {
      storeRevision = message.getHeader().getRevision();
    }
    for (BackupRow row : message.getRowsList()) {
      if (row.getBucket().equals(KeyBucket.NAME)) {
        byte[] key = row.getKey().toByteArray();
        long next = KeyBucket.revision(key);
        skipped |= row.getValue().isEmpty() || (next != revision && next != revision + 1);
        revision = next;
        last.add(key, row.getValue().toByteArray());
      } else {
        state.add(row);
      }
    }
    v2Bytes += message.getV2NodesList().stream().mapToLong(ByteString::size).sum();
    if (message.hasEnd()) {
      end = message.getEnd();
    }
  }
}
