package io.kvorum.suite.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Txn;
import io.etcd.jetcd.kv.DeleteResponse;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.kv.PutResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.grpc.Status;
import io.kvorum.suite.history.RecordedOperation.Guard;
import io.kvorum.suite.history.RecordedOperation.Put;
import io.kvorum.suite.history.RecordedOperation.Read;
import io.kvorum.suite.history.RecordedOperation.Row;
import io.kvorum.suite.history.RecordedOperation.Write;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;

/// jetcd, through its high-level API.
public final class StockJetcdClient extends StockClient {

  /// jetcd cannot change its endpoints, so the client is replaced while no call is under way.
  private final ReadWriteLock replacement = new ReentrantReadWriteLock();

  private Client client;

  public StockJetcdClient(List<String> endpoints) {
    client = connect(endpoints);
  }

  private static Client connect(List<String> endpoints) {
    return Client.builder()
        .endpoints(endpoints.stream().map(each -> "http://" + each).toArray(String[]::new))
        .build();
  }

  @Override
  RecordedOperation.Result ask(RecordedOperation.Request request) {
    return switch (request) {
      case Read read -> read(read);
      case Write write -> write(write);
    };
  }

  private RecordedOperation.Result read(Read read) {
    GetOption option =
        GetOption.builder()
            .withRange(bytes(read.span().to()))
            .withSerializable(read.serializable())
            .withRevision(read.atRevision())
            .withLimit(read.limit())
            .build();
    GetResponse response = call(on -> on.getKVClient().get(bytes(read.span().from()), option));
    return new RecordedOperation.Seen(
        response.getHeader().getRevision(), rows(response), response.getCount());
  }

  private RecordedOperation.Result write(Write write) {
    int parts = write.guards().size() + write.puts().size() + write.deletes().size();
    if (parts == 1 && write.puts().size() == 1) {
      Put put = write.puts().getFirst();
      PutResponse response =
          call(on -> on.getKVClient().put(bytes(put.key()), bytes(put.value()), option(put)));
      return new RecordedOperation.Written(response.getHeader().getRevision(), 0);
    }
    if (parts == 1 && write.deletes().size() == 1) {
      Span span = write.deletes().getFirst();
      DeleteResponse response =
          call(on -> on.getKVClient().delete(bytes(span.from()), option(span)));
      return new RecordedOperation.Written(
          response.getHeader().getRevision(), response.getDeleted());
    }
    TxnResponse response = call(on -> commit(on.getKVClient().txn(), write));
    long revision = response.getHeader().getRevision();
    return response.isSucceeded()
        ? new RecordedOperation.Written(
            revision,
            response.getDeleteResponses().stream().mapToLong(DeleteResponse::getDeleted).sum())
        : new RecordedOperation.CompareFailed(
            revision,
            response.getGetResponses().stream().flatMap(each -> rows(each).stream()).toList());
  }

  private static CompletableFuture<TxnResponse> commit(Txn txn, Write write) {
    for (Guard guard : write.guards()) {
      txn.If(new Cmp(bytes(guard.key()), Cmp.Op.EQUAL, CmpTarget.modRevision(guard.modRevision())));
    }
    for (Put put : write.puts()) {
      txn.Then(Op.put(bytes(put.key()), bytes(put.value()), option(put)));
    }
    for (Span span : write.deletes()) {
      txn.Then(Op.delete(bytes(span.from()), option(span)));
    }
    for (Guard guard : write.guards()) {
      txn.Else(Op.get(bytes(guard.key()), GetOption.DEFAULT));
    }
    return txn.commit();
  }

  @Override
  public void removeMember(long id) {
    var _ = call(on -> on.getClusterClient().removeMember(id));
  }

  private <T> T call(Function<Client, CompletableFuture<T>> call) {
    replacement.readLock().lock();
    try {
      return call.apply(client).orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      Status status = Status.fromThrowable(e);
      throw (status.getDescription() == null ? status.withDescription(e.getMessage()) : status)
          .asRuntimeException();
    } finally {
      replacement.readLock().unlock();
    }
  }

  private static PutOption option(Put put) {
    return PutOption.builder().withLeaseId(put.lease()).build();
  }

  private static DeleteOption option(Span span) {
    return DeleteOption.builder().withRange(bytes(span.to())).build();
  }

  private static List<Row> rows(GetResponse response) {
    return response.getKvs().stream().map(StockJetcdClient::row).toList();
  }

  private static Row row(KeyValue kv) {
    return new Row(
        kv.getKey().toString(UTF_8),
        kv.getValue().toString(UTF_8),
        kv.getModRevision(),
        kv.getLease());
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  @Override
  public void setEndpoints(List<String> endpoints) {
    replacement.writeLock().lock();
    try {
      client.close();
      client = connect(endpoints);
    } finally {
      replacement.writeLock().unlock();
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
