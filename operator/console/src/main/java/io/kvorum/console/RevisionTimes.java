package io.kvorum.console;

import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.proto.archive.ArchiveGrpc;
import io.kvorum.node.proto.archive.ClockRequest;
import io.kvorum.node.proto.archive.ClockSample;
import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;

/// The store's past: which revisions can be read, and when they were written.
public final class RevisionTimes {
  private static final int PROBES = 200;

  private final VisibleKeys keys;

  RevisionTimes(VisibleKeys keys) {
    this.keys = keys;
  }

  /// For a client that may read all keys.
  public RevisionTimes(Client client) {
    this(new VisibleKeys(client, client.user(), List.of(KeySpan.EVERYTHING), List.of()));
  }

  /// What the page needs to know of a store and its user.
  ///
  /// @param oldest the oldest revision that is not compacted
  /// @param hasClock false for etcd
  record Overview(
      String user,
      List<KeySpan> readable,
      List<KeySpan> writable,
      long revision,
      long oldest,
      boolean hasClock) {}

  Overview overview() throws ClientFailure, IOException {
    long revision = keys.revision(0);
    boolean hasClock = true;
    try {
      var _ = of(List.of());
    } catch (Rejection _) {
      hasClock = false;
    }
    return new Overview(
        keys.user(), keys.readable(), keys.writable(), revision, oldest(revision), hasClock);
  }

  /// The oldest revision that is not compacted.
  public long oldest() throws ClientFailure, IOException {
    return oldest(keys.revision(0));
  }

  private long oldest(long revision) throws ClientFailure, IOException {
    long low = 1;
    long high = revision;
    for (long tried = low; low < high; tried = (low + high) / 2) {
      try {
        var _ = keys.range(keys.probe().setRevision(tried).setSerializable(true));
        high = tried;
      } catch (ClientFailure e) {
        if (e.type() != ErrorType.COMPACTED) {
          throw e;
        }
        low = tried + 1;
      }
    }
    return low;
  }

  /// For each revision, a time in milliseconds by which it had been written; 0 if it is too new.
  public List<Long> of(List<Long> revisions) throws ClientFailure, IOException {
    try {
      return keys
          .client()
          .read(
              ArchiveGrpc.getClockMethod(),
              ClockRequest.newBuilder().addAllRevisions(revisions).build())
          .getSamplesList()
          .stream()
          .map(ClockSample::getUnixMillis)
          .toList();
    } catch (ClientFailure e) {
      if (e.type() == ErrorType.UNIMPLEMENTED) {
        throw new Rejection(Rejection.Kind.NO_CLOCK, "");
      }
      throw e;
    }
  }

  /// The last revision that had been written by a time; the oldest, if none had.
  public long revisionAt(long unixMillis) throws ClientFailure, IOException {
    long high = keys.revision(0);
    long low = oldest(high);
    while (low < high) {
      long step = Math.ceilDiv(high - low, PROBES);
      long last = high;
      List<Long> probes =
          LongStream.iterate(low + step, each -> each <= last, each -> each + step)
              .boxed()
              .toList();
      long written = of(probes).stream().takeWhile(time -> time > 0 && time <= unixMillis).count();
      low += written * step;
      high = Math.min(high, low + step - 1);
    }
    return low;
  }
}
