package io.kvorum.node.server.backup;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.proto.archive.ArchiveGrpc;
import io.kvorum.node.proto.archive.ChangesRequest;
import io.kvorum.node.proto.archive.ChangesResponse;
import io.kvorum.node.server.api.ApiErrors;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.UnaryCall;
import java.util.concurrent.Semaphore;

/// The Archive service: what incremental backups need from a member.
public final class ArchiveService extends ArchiveGrpc.ArchiveImplBase {
  private final Backend backend;
  private final Semaphore free = new Semaphore(BackupCall.MAX_STREAMS);

  public ArchiveService(Backend backend) {
    this.backend = backend;
  }

  @Override
  public void changes(ChangesRequest request, StreamObserver<ChangesResponse> client) {
    if (request.getFirstRevision() < 1 || request.getMaxBytes() < 0) {
      refuse(client, "first_revision must be at least 1, and max_bytes at least 0");
      return;
    }
    var paced = new BackupCall<>((ServerCallStreamObserver<ChangesResponse>) client);
    backend.submit(
        new Request.Read(
            new UnaryCall<>(backend, client) {
              @Override
              protected void succeeded(Answer answer) {
                send(request, this, paced);
              }
            }));
  }

  private void send(ChangesRequest request, UnaryCall<?> call, BackupCall<ChangesResponse> paced) {
    ReadView view = backend.retainView();
    long unixMillis = System.currentTimeMillis();
    Outcome.Failure refusal = view.refusalOfChanges(request.getFirstRevision());
    if (refusal != null) {
      view.close();
      call.fail(ApiErrors.of(refusal));
      return;
    }
    var writer = new ChangesWriter(paced, call.header(view.revision()));
    paced.start(free, view, () -> writer.write(view, request, unixMillis));
  }

  private static void refuse(StreamObserver<?> client, String reason) {
    client.onError(
        Status.INVALID_ARGUMENT.withDescription("kvorum: " + reason).asRuntimeException());
  }
}
