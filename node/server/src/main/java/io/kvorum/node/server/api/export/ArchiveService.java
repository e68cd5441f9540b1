package io.kvorum.node.server.api.export;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.kv.model.ArchiveCommand;
import io.kvorum.node.core.kv.model.Epoch;
import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.proto.archive.ArchiveGrpc;
import io.kvorum.node.proto.archive.ChangesRequest;
import io.kvorum.node.proto.archive.ChangesResponse;
import io.kvorum.node.proto.archive.ClockRequest;
import io.kvorum.node.proto.archive.ClockResponse;
import io.kvorum.node.proto.archive.ClockSample;
import io.kvorum.node.proto.archive.EpochsRequest;
import io.kvorum.node.proto.archive.EpochsResponse;
import io.kvorum.node.proto.archive.HoldRequest;
import io.kvorum.node.proto.archive.HoldResponse;
import io.kvorum.node.proto.archive.HoldsRequest;
import io.kvorum.node.proto.archive.HoldsResponse;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.transport.rpc.ApiErrors;
import io.kvorum.node.transport.rpc.CallScope;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;

/// The Archive service: what incremental backups need from a member.
public final class ArchiveService extends ArchiveGrpc.ArchiveImplBase {
  /// Enough for the URI of a bucket with a long prefix.
  private static final int MAX_NAME_BYTES = 2_048;

  /// Each revision costs a seek.
  private static final int MAX_CLOCK_REVISIONS = 256;

  private final Backend backend;
  private final WriteAdmission admission;
  private final Semaphore free = new Semaphore(BackupCall.MAX_STREAMS, true);

  public ArchiveService(Backend backend, WriteAdmission admission) {
    this.backend = backend;
    this.admission = admission;
  }

  @Override
  public void changes(ChangesRequest request, StreamObserver<ChangesResponse> client) {
    if (request.getFirstRevision() < 1 || request.getMaxBytes() < 0) {
      reject(client, "first_revision must be at least 1, and max_bytes at least 0");
      return;
    }
    var paced = new BackupCall<>((ServerCallStreamObserver<ChangesResponse>) client);
    backend.submit(
        new Request.ReadIndex(
            new UnaryCall<>(backend, CallScope.current(), client) {
              @Override
              protected void succeeded(Answer answer) {
                send(request, this, paced);
              }

              @Override
              protected LongAdder rejections() {
                return backend.counters().readsFailed;
              }
            }));
  }

  private void send(ChangesRequest request, UnaryCall<?> call, BackupCall<ChangesResponse> paced) {
    ReadView view = backend.retainView();
    long unixMillis = System.currentTimeMillis();
    Outcome.Failure rejection = view.archive().rejection(request.getFirstRevision());
    if (rejection != null) {
      view.close();
      call.fail(ApiErrors.of(rejection));
      return;
    }
    var writer = new ChangesWriter(paced, call.header(view.revision()));
    paced.start(free, view, () -> writer.write(view, request, unixMillis));
  }

  @Override
  public void hold(HoldRequest request, StreamObserver<HoldResponse> client) {
    long first = request.getFirstRevision();
    if (request.getArchive().isEmpty() || request.getArchiveBytes().size() > MAX_NAME_BYTES) {
      reject(client, "the archive's name must have 1 to %d bytes".formatted(MAX_NAME_BYTES));
    } else if (first < 0 || (first > 0 && request.getMaxBytes() < 1)) {
      reject(client, "a hold needs a first_revision and max_bytes of at least 1");
    } else {
      admission.propose(
          first == 0
              ? new ArchiveCommand.ReleaseHold(request.getArchive(), Long.MAX_VALUE)
              : new ArchiveCommand.PlaceHold(
                  new Hold(request.getArchive(), first, request.getMaxBytes())),
          new UnaryCall<>(backend, CallScope.current(), client) {
            @Override
            protected void succeeded(Answer answer) {
              respond(HoldResponse.newBuilder().setHeader(header(backend.revision())).build());
            }
          });
    }
  }

  /// Answered without a quorum. It leaves out a hold that this member has broken.
  @Override
  public void holds(HoldsRequest request, StreamObserver<HoldsResponse> client) {
    var response = HoldsResponse.newBuilder();
    try (ReadView view = backend.retainView()) {
      response.setHeader(backend.header(view.revision()));
      for (Hold hold : view.archive().intactHolds()) {
        response.addHolds(
            HoldRequest.newBuilder()
                .setArchive(hold.archive())
                .setFirstRevision(hold.firstRevision())
                .setMaxBytes(hold.maxBytes()));
      }
    }
    client.onNext(response.build());
    client.onCompleted();
  }

  @Override
  public void clock(ClockRequest request, StreamObserver<ClockResponse> client) {
    if (request.getRevisionsCount() > MAX_CLOCK_REVISIONS) {
      reject(client, "ask for at most %d revisions".formatted(MAX_CLOCK_REVISIONS));
      return;
    }
    var response = ClockResponse.newBuilder();
    try (ReadView view = backend.retainView()) {
      for (long revision : request.getRevisionsList()) {
        ClockSample.Builder sent = response.addSamplesBuilder();
        view.archive()
            .sampleOf(revision)
            .ifPresent(
                sample -> sent.setRevision(sample.revision()).setUnixMillis(sample.unixMillis()));
      }
    }
    client.onNext(response.build());
    client.onCompleted();
  }

  /// Answered without a quorum.
  @Override
  public void epochs(EpochsRequest request, StreamObserver<EpochsResponse> client) {
    var response = EpochsResponse.newBuilder();
    try (ReadView view = backend.retainView()) {
      response.setHeader(backend.header(view.revision())).setAppliedIndex(view.appliedIndex());
      response.setHasV2Keys(view.v2().hasKeys());
      for (Epoch epoch : view.archive().epochs()) {
        response.addEpochsBuilder().setId(epoch.id()).setFirstIndex(epoch.firstIndex());
      }
    }
    client.onNext(response.build());
    client.onCompleted();
  }

  private static void reject(StreamObserver<?> client, String reason) {
    client.onError(
        Status.INVALID_ARGUMENT.withDescription("kvorum: " + reason).asRuntimeException());
  }
}
