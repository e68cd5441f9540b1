package io.kvorum.node.server.api;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.net.background.BackgroundFailures;
import io.kvorum.node.storage.rocksdb.StoreFailure;
import io.kvorum.node.transport.logging.RateLimitedLog;
import io.kvorum.node.transport.rpc.ApiError;
import org.slf4j.LoggerFactory;

/// Decides what follows from a read or a dry run that has failed: it ends its call.
///
/// A read changes nothing, so even a broken invariant in it cannot damage data. If that ended the
/// member, a client's retries would end the others too. Damage is for the store to report, which
/// checks what it reads, and for the comparison of the members' hashes.
public final class ReadFailures {
  private static final RateLimitedLog LOG = new RateLimitedLog(LoggerFactory.getLogger("node"));

  private ReadFailures() {}

  /// Returns the call's error. Throws the failure if it concerns the whole process, as a full heap
  /// does.
  public static ApiError errorOf(Throwable failure) {
    if (failure instanceof Error error
        && BackgroundFailures.isFatal(error)
        && !(error instanceof Invariant.Violation)) {
      throw error;
    }
    if (isStopping(failure)) {
      return ApiError.STOPPED;
    }
    LOG.atWarn().setCause(failure).log("a read has failed, which is a bug; only its call ends");
    return ApiError.READ_FAILED;
  }

  private static boolean isStopping(Throwable failure) {
    return failure instanceof BackgroundFailures.StoppedException
        || (failure instanceof StoreFailure store && store.kind() != StoreFailure.Kind.MISUSED);
  }
}
