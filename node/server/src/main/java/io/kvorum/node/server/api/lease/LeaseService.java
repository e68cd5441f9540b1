package io.kvorum.node.server.api.lease;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.model.AuthRejection;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.lease.Lessor;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrantResponse;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.node.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.node.proto.etcd.LeaseLeasesRequest;
import io.kvorum.node.proto.etcd.LeaseLeasesResponse;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import io.kvorum.node.proto.etcd.LeaseRevokeResponse;
import io.kvorum.node.proto.etcd.LeaseStatus;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.CallFailedException;
import io.kvorum.node.server.api.OpenStreams;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.server.api.kv.ResponseWriter;
import io.kvorum.node.server.api.kv.ViewRead;
import io.kvorum.node.server.api.lease.LeaderCalls.TimeToLive;
import io.kvorum.node.transport.internals.CurrentExecutor;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.port.LoopRounds;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.node.transport.rpc.ClientIdentity;
import io.netty.channel.EventLoop;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// The Lease service: grant, revoke, keep-alive, time to live and list.
public final class LeaseService extends LeaseGrpc.LeaseImplBase {
  /// Every member keeps all leases in memory, with this many bytes each. Too many would crash all
  /// members, and again after each restart.
  public static final long LEASE_BYTES = 160;

  private final Backend backend;
  private final WriteAdmission admission;
  private final Lessor lessor;
  private final LeaseRequests leaseRequests;
  private final OpenStreams streams;
  private final KeepAlives.Backlog backlog = new KeepAlives.Backlog();
  private volatile WeakReference<Listed> lastList = new WeakReference<>(null);

  public LeaseService(
      Backend backend,
      WriteAdmission admission,
      Lessor lessor,
      LeaseRequests leaseRequests,
      OpenStreams streams) {
    this.backend = backend;
    this.admission = admission;
    this.lessor = lessor;
    this.leaseRequests = leaseRequests;
    this.streams = streams;
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> client) {
    if (request.getTTL() > Lease.MAX_TTL_SECONDS) {
      client.onError(ApiError.LEASE_TTL_TOO_LARGE.exception());
      return;
    }
    if (lessor.size() * LEASE_BYTES >= backend.memory().capacity() / 2) {
      client.onError(ApiError.TOO_MANY_LEASES.exception());
      return;
    }
    long id = request.getID() != 0 ? request.getID() : newId();
    long ttl = Math.max(request.getTTL(), lessor.settings().minimumTtlSeconds());
    admission.propose(
        new Command.LeaseGrant(id, ttl),
        new UnaryCall<>(backend, CallScope.current(), client) {
          @Override
          protected void succeeded(Answer answer) {
            if (answer
                instanceof Answer.Applied(Outcome.LeaseGranted(long revision, Lease lease))) {
              respond(
                  LeaseGrantResponse.newBuilder()
                      .setHeader(header(revision))
                      .setID(lease.id())
                      .setTTL(lease.ttlSeconds())
                      .build());
            } else {
              throw Invariant.unreachable("a grant is answered by a lease");
            }
          }
        });
  }

  private static long newId() {
    return ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
  }

  @Override
  public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> client) {
    admission.propose(
        new Command.LeaseRevoke(request.getID()),
        new UnaryCall<>(backend, CallScope.current(), client) {
          @Override
          protected void succeeded(Answer answer) {
            if (answer instanceof Answer.Applied(Outcome.Success success)) {
              respond(
                  LeaseRevokeResponse.newBuilder().setHeader(header(success.revision())).build());
            } else {
              throw Invariant.unreachable("a revocation is answered by its outcome");
            }
          }
        });
  }

  @Override
  public void leaseTimeToLive(
      LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> client) {
    CallScope scope = CallScope.current();
    ApiError rejection =
        rejection(scope.credentials(), (access, view) -> access.use(request.getID(), view));
    if (rejection != null) {
      client.onError(rejection.exception());
      return;
    }
    var read = new TimeToLiveRead(scope, request, client);
    var _ =
        leaseRequests
            .timeToLive(request.getID(), scope.context())
            .whenCompleteAsync(
                (found, failure) -> {
                  if (failure != null) {
                    read.fail(CallFailedException.errorOf(failure));
                  } else {
                    read.found(found);
                  }
                },
                CurrentExecutor.orImmediate());
  }

  /// Returns a lease's remaining TTL and, if requested, its keys. The keys are read locally.
  private final class TimeToLiveRead extends ViewRead<LeaseTimeToLiveResponse> {
    private final LeaseTimeToLiveRequest request;
    private TimeToLive found = TimeToLive.NONE;

    TimeToLiveRead(
        CallScope scope,
        LeaseTimeToLiveRequest request,
        StreamObserver<LeaseTimeToLiveResponse> client) {
      super(LeaseService.this.backend, scope, client);
      this.request = request;
    }

    void found(TimeToLive left) {
      found = left;
      if (request.getKeys() && left.leftSeconds() >= 0) {
        start(false);
      } else {
        respond(response(List.of()));
      }
    }

    @Override
    protected long maxRows(ReadView view) {
      return view.countAttached(request.getID(), MAX_ROWS_ON_EVENT_LOOP + 1);
    }

    @Override
    protected @Nullable AuthRejection rejection(Access access, ReadView view) {
      return access.readAll(request.getID(), view);
    }

    @Override
    protected Outcome read(ReadView view, ResponseBudget room) {
      return view.attached(request.getID(), room);
    }

    @Override
    protected LeaseTimeToLiveResponse response(Outcome.Success success) {
      if (success instanceof Outcome.Attached(_, List<Bytes> keys)) {
        return response(keys);
      }
      throw Invariant.unreachable("attached keys are answered by themselves");
    }

    private LeaseTimeToLiveResponse response(List<Bytes> keys) {
      var response =
          LeaseTimeToLiveResponse.newBuilder()
              .setHeader(backend.header(backend.revision()))
              .setID(request.getID())
              .setTTL(found.leftSeconds())
              .setGrantedTTL(found.grantedSeconds());
      for (Bytes key : keys) {
        response.addKeys(ResponseWriter.bytes(key));
      }
      return response.build();
    }
  }

  private @Nullable ApiError rejection(
      ClientIdentity.Credentials credentials,
      BiFunction<Access, ReadView, @Nullable AuthRejection> want) {
    if (!backend.accounts().enabled()) {
      return null;
    }
    try (ReadView view = backend.retainView()) {
      return credentials.caller().rejection(view.accounts(), access -> want.apply(access, view));
    }
  }

  @Override
  public void leaseLeases(LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> client) {
    new ViewRead<>(backend, CallScope.current(), client) {
      private final long arrivedNanos = System.nanoTime();

      // Null unless the caller is a tenant, which sees only its own leases.
      private @Nullable Access tenant;
      private LeaseLeasesResponse found = LeaseLeasesResponse.getDefaultInstance();

      // There may be any number of leases and attached keys.
      @Override
      protected long maxRows(ReadView view) {
        return view.accounts().enabled() ? Long.MAX_VALUE : lessor.size();
      }

      @Override
      protected @Nullable AuthRejection rejection(Access access, ReadView view) {
        tenant = access.tenant() == null ? null : access;
        return tenant == null ? rejectionOfList(access, view) : access.anyUser();
      }

      @Override
      protected Outcome read(ReadView view, ResponseBudget room) {
        // At the limit of leases this still fits in the least room that the pool leaves.
        if (!room.tryAcquire(lessor.size() * LEASE_BYTES / 3)) {
          return new Outcome.ResponseTooLarge();
        }
        found = tenant == null ? listedAfter(arrivedNanos) : listOf(tenant, view);
        return new Outcome.Attached(view.revision(), List.of());
      }

      @Override
      protected LeaseLeasesResponse response(Outcome.Success success) {
        var response = found.toBuilder().setHeader(header(success.revision())).build();
        // The call outlives its permit if the client is slow.
        found = LeaseLeasesResponse.getDefaultInstance();
        return response;
      }
    }.start(/* serializable= */ true);
  }

  private record Listed(long beganNanos, LeaseLeasesResponse leases) {}

  /// Sorting is slow, so a list serves all calls that had arrived when it was begun.
  private LeaseLeasesResponse listedAfter(long nanos) {
    Listed list = lastList.get();
    if (list == null || list.beganNanos() - nanos <= 0) {
      long began = System.nanoTime();
      var leases = LeaseLeasesResponse.newBuilder();
      lessor.ids().forEach(id -> leases.addLeases(LeaseStatus.newBuilder().setID(id)));
      list = new Listed(began, leases.build());
      lastList = new WeakReference<>(list);
    }
    return list.leases();
  }

  private static LeaseLeasesResponse listOf(Access tenant, ReadView view) {
    var leases = LeaseLeasesResponse.newBuilder();
    view.forEachLease(lease -> {
      if (tenant.readAll(lease.id(), view) == null) {
        leases.addLeases(LeaseStatus.newBuilder().setID(lease.id()));
      }
    });
    return leases.build();
  }

  /// Listing leases requires read permission for every attached key.
  private static @Nullable AuthRejection rejectionOfList(Access access, ReadView view) {
    if (access.root() == null) {
      return null;
    }
    AuthRejection reason = access.anyUser();
    for (Lease lease : reason == null ? view.leases() : List.<Lease>of()) {
      reason = reason == null ? access.readAll(lease.id(), view) : reason;
    }
    return reason;
  }

  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> client) {
    CallScope scope = CallScope.current();
    Flow flow = scope.flow();
    var stream =
        new KeepAlives(
            (ServerCallStreamObserver<LeaseKeepAliveResponse>) client,
            id -> renew(id, scope),
            flow,
            CurrentExecutor.orImmediate() instanceof EventLoop loop
                ? slice -> loop.execute(() -> LoopRounds.ofResponses(loop).take(flow, slice))
                : CurrentExecutor.orImmediate(),
            backlog,
            System::nanoTime);
    stream.start(streams, scope);
    return stream;
  }

  /// Renewing a lease keeps its keys alive, so it requires write permission for them.
  private CompletableFuture<LeaseKeepAliveResponse> renew(long id, CallScope scope) {
    ApiError rejection =
        rejection(scope.credentials(), (access, view) -> access.writeAll(id, view));
    if (rejection != null) {
      return CompletableFuture.failedFuture(new CallFailedException(rejection));
    }
    var response =
        LeaseKeepAliveResponse.newBuilder().setHeader(backend.header(backend.revision())).setID(id);
    return leaseRequests
        .renew(id, scope.context())
        .thenApply(seconds -> response.setTTL(seconds).build());
  }
}
