package io.kvorum.node.ctl.migrate;

import io.kvorum.node.backup.bolt.BoltFile;
import io.kvorum.node.backup.etcd.BackupContents;
import io.kvorum.node.backup.etcd.BackupFile;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.RpcErrors;
import io.kvorum.node.ctl.client.ChangeFeed;
import io.kvorum.node.ctl.client.KeyPager;
import io.kvorum.node.ctl.client.KeySpan;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.proto.mvcc.Event;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;

/// Repeats the source's revisions, leases and accounts in a standby, and compares the two.
final class SourceFollower implements AutoCloseable {
  private static final Duration POLL = Duration.ofMillis(20);
  private static final Duration LONG_CALL = Duration.ofMinutes(1);

  final ImportSource source;
  final RemoteStore target;
  private final Path work;
  private final ProgressReporter progress;
  private final LeaseMirror leases;
  private final RevisionPreservingApplier applier;
  private final ChangeFeed feed;

  /// The last revision that was sent to the target.
  private long at;

  /// The version of the source's accounts that the target is known to have.
  private volatile String accounts;

  SourceFollower(ImportSource source, RemoteStore target, Path work, ProgressReporter progress)
      throws CtlFailure, IOException {
    this.source = source;
    this.target = target;
    this.work = work;
    this.progress = progress;
    at = target.revision();
    accounts = "";
    leases = new LeaseMirror(source.client(), target.client(), false);
    applier = new RevisionPreservingApplier(target, leases, Integer.MAX_VALUE, LONG_CALL, at);
    feed = new ChangeFeed(source.keys(), at + 1);
  }

  /// Applies changes until it has this revision, or the time is over. Returns its revision.
  long advance(long revision, Duration time) throws CtlFailure, IOException {
    long end = System.nanoTime() + time.toNanos();
    while (at < revision && System.nanoTime() < end) {
      switch (feed.next(POLL)) {
        case ChangeFeed.Update.Changes(long next, List<Event> changes) -> {
          applier.apply(next, changes);
          at = next;
        }
        case ChangeFeed.Update.Compacted _ ->
            throw CtlFailure.error(RpcErrors.COMPACTED).withType(ErrorType.COMPACTED);
        case ChangeFeed.Update.Progress _, ChangeFeed.Update.Idle _ -> {}
      }
    }
    applier.flush();
    return at;
  }

  void copyAllLeases() throws CtlFailure, IOException {
    leases.copyAll();
  }

  void copyLeases() throws CtlFailure, IOException {
    leases.sync(true, at, source.keys());
  }

  /// Any thread may call it.
  boolean hasAccounts() throws CtlFailure, IOException {
    return new AuthCopier(source.client().sharing(), target.client()).version().equals(accounts);
  }

  /// Only a snapshot has the passwords. Any thread may call it.
  synchronized void copyAccounts() throws CtlFailure, IOException {
    ImportSource from = source.sharing(LONG_CALL);
    var copier = new AuthCopier(from.client(), target.client().sharing());
    String version = copier.version();
    Map<String, String> hashes = Map.of();
    if (!AuthCopier.users(from.client()).isEmpty()) {
      Path file = work.resolve("accounts-" + UUID.randomUUID() + ".db");
      from.download(file);
      try (BackupFile backup = BackupFile.open(file)) {
        hashes = new BackupContents(BoltFile.open(backup)).passwordHashes();
      } finally {
        Files.delete(file);
      }
    }
    copier.mirror(hashes);
    accounts = version;
  }

  /// Compares all keys at a revision. Any thread may call it.
  void compareKeys(long revision) throws CtlFailure, IOException {
    var from = new RemoteStore(source.sharing(LONG_CALL).client(), KeySpan.EVERYTHING);
    var to = new RemoteStore(target.client().within(LONG_CALL), KeySpan.EVERYTHING);
    if (!Migration.sameHistory(from.client(), to.client(), revision)) {
      MigrationVerifier.Result result =
          new MigrationVerifier(true, progress)
              .run(new KeyPager(from, revision), new KeyPager(to, revision));
      if (!result.isEqual()) {
        throw CtlFailure.error(
            "%d keys differ, such as %s; restore with reimport"
                .formatted(result.different(), result.differences().getFirst()));
      }
    }
  }

  /// Compares the hashes of the changes after one revision, up to another.
  void compareChanges(long after, long upTo) throws CtlFailure, IOException {
    if (!Arrays.equals(hash(source.keys(), after, upTo), hash(target, after, upTo))) {
      throw CtlFailure.error(
          "revisions %d to %d differ; restore with reimport".formatted(after + 1, upTo));
    }
  }

  private static byte[] hash(RemoteStore store, long after, long upTo)
      throws CtlFailure, IOException {
    MessageDigest digest = BackupFile.sha256();
    try (var changes = new ChangeFeed(store, after + 1)) {
      for (long read = after; read < upTo; ) {
        if (!(changes.next(LONG_CALL)
            instanceof ChangeFeed.Update.Changes(long revision, List<Event> events))) {
          throw CtlFailure.error("cannot read the changes after revision " + read);
        }
        events.forEach(event -> digest.update(event.toByteArray()));
        read = revision;
      }
    }
    return digest.digest();
  }

  /// After the cut-over, clients may still renew their leases at the source. This passes that on,
  /// until none does or the source is gone.
  void passOnRenewals() throws IOException {
    for (int failures = 0; failures < 3; LockSupport.parkNanos(Duration.ofSeconds(1).toNanos())) {
      try {
        if (source.keys().header().getClusterId() == target.header().getClusterId()
            || !leases.keepLiving()) {
          return;
        }
        failures = 0;
      } catch (CtlFailure e) {
        failures++;
        progress.report("the source is gone: " + e.text());
      }
    }
  }

  @Override
  public void close() {
    feed.close();
    leases.close();
  }
}
