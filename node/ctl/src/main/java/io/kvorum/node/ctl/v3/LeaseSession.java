package io.kvorum.node.ctl.v3;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.terminal.ShutdownSignals;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.RpcErrors;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A lease that is renewed in the background while a command runs, and revoked when the command
/// finishes or is interrupted.
final class LeaseSession implements AutoCloseable {

  private static final Duration RECONNECT_PAUSE = Duration.ofMillis(100);

  /// Why the session ended.
  enum End {
    SIGNAL,
    LEASE_LOST
  }

  private final Invocation invocation;
  private final Client renewals;
  private final long lease;
  private final long ttlNanos;
  private final Thread holder = Thread.currentThread();
  private final Thread renewer;
  private volatile @Nullable End end;
  private boolean isClosing;

  private LeaseSession(Invocation invocation, Client renewals, long lease, long ttlSeconds) {
    this.invocation = invocation;
    this.renewals = renewals;
    this.lease = lease;
    this.ttlNanos = TimeUnit.SECONDS.toNanos(ttlSeconds);
    this.renewer = Thread.ofVirtual().unstarted(this::renew);
  }

  /// Grants a lease. The calling thread is interrupted when the session ends.
  static LeaseSession begin(Invocation invocation, long ttlSeconds)
      throws ClientFailure, IOException {
    var request = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
    invocation.followOneCluster();
    Client client = invocation.client();
    var granted = client.write(LeaseGrpc.getLeaseGrantMethod(), request);
    var session =
        new LeaseSession(
            invocation, client.of(client.endpoints()), granted.getID(), granted.getTTL());
    ShutdownSignals.listen(() -> session.end(End.SIGNAL));
    session.renewer.start();
    return session;
  }

  long lease() {
    return lease;
  }

  private synchronized void end(End reason) {
    if (!isClosing) {
      end = reason;
      holder.interrupt();
    }
  }

  /// Renews at a third of the TTL. The lease is lost after a whole TTL without a renewal.
  private void renew() {
    long renewed = System.nanoTime();
    while (true) {
      try {
        TimeUnit.NANOSECONDS.sleep(ttlNanos / 3);
        if (new LeaseRenewer(invocation, renewals, lease).once().getTTL() <= 0) {
          end(End.LEASE_LOST);
          return;
        }
        renewed = System.nanoTime();
      } catch (InterruptedException _) {
        return;
      } catch (ClientFailure | IOException failed) {
        if (System.nanoTime() - renewed >= ttlNanos) {
          end(End.LEASE_LOST);
          return;
        }
      }
    }
  }

  /// Makes a blocking call without a deadline, with endpoint failover.
  ///
  /// @throws ClientFailure if the call is rejected or the session ends first
  <T> T await(Function<Channel, T> call) throws ClientFailure, IOException {
    while (true) {
      try {
        return call.apply(invocation.client().stream());
      } catch (StatusRuntimeException e) {
        End why = end;
        if (why != null) {
          throw ClientFailure.error(why == End.SIGNAL ? "context canceled" : "session expired");
        }
        failOver(e);
      }
    }
  }

  /// Switches to the next endpoint after a failed call.
  ///
  /// @throws ClientFailure if the error is not retriable
  void failOver(StatusRuntimeException broken) throws ClientFailure, IOException {
    if (broken.getStatus().getCode() != Status.Code.UNAVAILABLE
        && !invocation.client().maybeLogInAgain(ErrorType.of(broken.getStatus()))) {
      throw ClientFailure.error(RpcErrors.text(broken.getStatus()));
    }
    LockSupport.parkNanos(RECONNECT_PAUSE.toNanos());
    invocation.client().next();
  }

  boolean isAlive() {
    return end == null;
  }

  /// Waits until a signal comes or the lease is lost.
  End awaitEnd() {
    End why = end;
    while (why == null) {
      LockSupport.park(this);
      why = end;
    }
    return why;
  }

  /// Revokes the lease, which deletes its keys.
  @Override
  public void close() throws ClientFailure, IOException {
    synchronized (this) {
      isClosing = true;
    }
    renewer.interrupt();
    // Clear the interrupt flag, or it would cancel the revocation.
    boolean _ = Thread.interrupted();
    try {
      // A renewal must not meet a revoked lease or a closed client.
      renewer.join();
      if (end != End.LEASE_LOST) {
        var request = LeaseRevokeRequest.newBuilder().setID(lease).build();
        invocation.write(LeaseGrpc.getLeaseRevokeMethod(), request);
      }
    } catch (InterruptedException _) {
      throw ClientFailure.interrupted();
    } finally {
      renewals.close();
      ShutdownSignals.ignore();
    }
  }
}
