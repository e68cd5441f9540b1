package io.kvorum.node.server.api.kv;

import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.AuthRejection;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.CommandCheck;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.TxnWork;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.CompactionResponse;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.DeleteRangeResponse;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeStreamResponse;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.EncodedMarshaller;
import io.kvorum.node.server.api.SerializableReads;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.ApiErrors;
import io.kvorum.node.transport.rpc.CallScope;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The KV service: range, put, delete, transactions and compaction.
///
/// Handlers run on the event loop. They validate the request, submit it and return.
public final class KvService implements BindableService {
  private final Backend backend;
  private final RaftStatus raft;
  private final WriteAdmission admission;
  private final Listings listings;
  private final int maxTxnOperations;
  private final boolean compactsUnderPressure;
  private final Removals removals;

  /// Reports when a compaction has physically removed the compacted revisions.
  @FunctionalInterface
  public interface Removals {
    void whenFinished(long revision, Runnable done);
  }

  public KvService(
      Backend backend,
      RaftStatus raft,
      WriteAdmission admission,
      Listings listings,
      int maxTxnOperations,
      boolean compactsUnderPressure,
      Removals removals) {
    this.backend = backend;
    this.raft = raft;
    this.admission = admission;
    this.listings = listings;
    this.maxTxnOperations = maxTxnOperations;
    this.compactsUnderPressure = compactsUnderPressure;
    this.removals = removals;
  }

  @Override
  public ServerServiceDefinition bindService() {
    MethodDescriptor<RangeRequest, EncodedRange> range =
        EncodedMarshaller.forMethod(KVGrpc.getRangeMethod());
    return ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
        .addMethod(range, ServerCalls.asyncUnaryCall(this::range))
        .addMethod(
            KVGrpc.getRangeStreamMethod(), ServerCalls.asyncServerStreamingCall(this::rangeStream))
        .addMethod(KVGrpc.getPutMethod(), ServerCalls.asyncUnaryCall(this::put))
        .addMethod(KVGrpc.getDeleteRangeMethod(), ServerCalls.asyncUnaryCall(this::deleteRange))
        .addMethod(KVGrpc.getTxnMethod(), ServerCalls.asyncUnaryCall(this::txn))
        .addMethod(KVGrpc.getCompactMethod(), ServerCalls.asyncUnaryCall(this::compact))
        .build();
  }

  // ---- Reads

  public void range(RangeRequest request, StreamObserver<EncodedRange> client) {
    backend.counters().ranges.increment();
    readable(request, client)
        .ifPresent(query ->
            new RangeCall(backend, CallScope.current(), listings, query, client)
                .start(request.getSerializable()));
  }

  public void rangeStream(RangeRequest request, StreamObserver<RangeStreamResponse> client) {
    backend.counters().ranges.increment();
    String rejection = RangeStream.rejection(request);
    if (!rejection.isEmpty()) {
      client.onError(Status.UNIMPLEMENTED.withDescription(rejection).asRuntimeException());
      return;
    }
    readable(request, client)
        .ifPresent(query ->
            RangeStream.start(
                backend,
                CallScope.current(),
                query,
                request.getSerializable(),
                (ServerCallStreamObserver<RangeStreamResponse>) client));
  }

  /// Returns the query, or empty if the request was rejected and the client has its error.
  private Optional<RangeQuery> readable(RangeRequest request, StreamObserver<?> client) {
    RangeQuery query;
    try {
      query = CommandReader.range(request);
    } catch (CommandReader.Unreadable unreadable) {
      client.onError(unreadable.error().exception());
      return Optional.empty();
    }
    Optional<Outcome.Failure> rejection = CommandCheck.rejection(query);
    if (rejection.isPresent()) {
      client.onError(ApiErrors.of(rejection.get()).exception());
      return Optional.empty();
    }
    if (!request.getSerializable() && raft.isLearner()) {
      client.onError(ApiError.LEARNER_CANNOT_SERVE.exception());
      return Optional.empty();
    }
    return Optional.of(query);
  }

  // ---- Writes

  public void put(PutRequest request, StreamObserver<PutResponse> client) {
    Command.Put command = CommandReader.put(request);
    propose(
        command,
        new WriteCall<>(backend, CallScope.current(), command, client) {
          @Override
          PutResponse response(Outcome.Success success) {
            if (success instanceof Outcome.PutDone done) {
              return ResponseWriter.put(header(done.revision()), done);
            }
            throw Invariant.unreachable("a put is answered by a put");
          }
        });
  }

  public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> client) {
    Command.DeleteRange command = CommandReader.delete(request);
    propose(
        command,
        new WriteCall<>(backend, CallScope.current(), command, client) {
          @Override
          DeleteRangeResponse response(Outcome.Success success) {
            if (success instanceof Outcome.Deleted done) {
              return ResponseWriter.deleted(header(done.revision()), done);
            }
            throw Invariant.unreachable("a delete is answered by a delete");
          }
        });
  }

  public void txn(TxnRequest request, StreamObserver<TxnResponse> client) {
    backend.counters().transactions.increment();
    Command.Txn command;
    try {
      command = CommandReader.txn(request);
    } catch (CommandReader.Unreadable unreadable) {
      client.onError(unreadable.error().exception());
      return;
    }
    if (command.isReadOnly()) {
      CallScope.current().audit().onlyReads();
      readOnly(command, SerializableReads.isSerializable(request), client);
    } else {
      propose(
          command,
          new WriteCall<>(backend, CallScope.current(), command, client) {
            @Override
            TxnResponse response(Outcome.Success success) {
              return txnResponse(this, success);
            }
          });
    }
  }

  private static TxnResponse txnResponse(UnaryCall<TxnResponse> call, Outcome.Success success) {
    if (success instanceof Outcome.TxnDone done) {
      return ResponseWriter.txn(call.header(done.revision()), done);
    }
    throw Invariant.unreachable("a transaction is answered by a transaction");
  }

  private void readOnly(Command.Txn txn, boolean serializable, StreamObserver<TxnResponse> client) {
    Optional<Outcome.Failure> rejection = CommandCheck.rejection(txn, maxTxnOperations);
    if (rejection.isPresent()) {
      client.onError(ApiErrors.of(rejection.get()).exception());
      return;
    }
    int bytes = TxnWork.of(txn).bytes();
    Supplier<Command.Txn> kept = bytes > Permit.SMALL_BYTES ? encoded(txn) : () -> txn;
    var read =
        new ViewRead<>(backend, CallScope.current(), client) {
          @Override
          protected long maxRows(ReadView view) {
            return view.maxRowsOf(kept.get());
          }

          @Override
          protected int requestBytes() {
            return bytes;
          }

          @Override
          protected @Nullable AuthRejection rejection(Access access, ReadView view) {
            return access.keysOf(kept.get());
          }

          @Override
          protected Outcome read(ReadView view, ResponseBudget room) {
            return view.txn(kept.get(), backend.pageCounts(), room);
          }

          @Override
          Outcome measure(ReadView view, ResponseScan scan) {
            return view.txn(kept.get(), scan::measure);
          }

          @Override
          void served() {
            backend.counters().readOnlyTransactionsAnswered.increment();
            backend.readServed(
                System.nanoTime() - beganNanos, flow(), () -> "read-only transaction");
          }

          @Override
          protected TxnResponse response(Outcome.Success success) {
            return txnResponse(this, success);
          }
        };
    read.start(serializable);
  }

  /// A waiting request counts with its length. Parsed, it can be thirty times as large.
  private static Supplier<Command.Txn> encoded(Command.Txn txn) {
    byte[] encoding = CommandCodec.encode(0, txn);
    return () -> (Command.Txn) CommandCodec.decode(encoding);
  }

  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> client) {
    propose(
        new Command.Compact(request.getRevision()),
        new UnaryCall<>(backend, CallScope.current(), client) {
          // A client cannot know how far pressure has compacted, and what it asks for is done.
          @Override
          protected void answered(Answer answer) {
            if (compactsUnderPressure
                && answer instanceof Answer.Applied(Outcome.RevisionCompacted _)) {
              succeeded(answer);
            } else {
              super.answered(answer);
            }
          }

          @Override
          protected void succeeded(Answer answer) {
            if (request.getPhysical()) {
              removals.whenFinished(request.getRevision(), this::done);
            } else {
              done();
            }
          }

          private void done() {
            respond(CompactionResponse.newBuilder().setHeader(header(backend.revision())).build());
          }
        });
  }

  private void propose(Command command, UnaryCall<?> call) {
    Optional<Outcome.Failure> rejection = CommandCheck.rejection(command, maxTxnOperations);
    if (rejection.isPresent()) {
      call.fail(ApiErrors.of(rejection.get()));
    } else {
      admission.propose(command, call);
    }
  }
}
