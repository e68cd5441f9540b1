package io.kvorum.suite.day;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import io.grpc.netty.GrpcSslContexts;
import io.kvorum.suite.members.MemberProcess;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/// jetcd, in the test's JVM.
final class JetcdLibrary implements ClientLibrary {

  @Override
  public String name() {
    return "jetcd";
  }

  @Override
  public boolean takesList() {
    return true;
  }

  @Override
  public Connection connect(Access access, Duration timeout, Consumer<Notice> notices)
      throws IOException {
    Access.Tls tls = access.tls();
    Client client =
        Client.builder()
            .endpoints(access.endpoints().stream().map(at -> URI.create("https://" + at)).toList())
            .authority(
                access.endpoints().size() > 1 ? MemberProcess.ANY : access.endpoints().getFirst())
            .sslContext(
                GrpcSslContexts.forClient()
                    .trustManager(new File(tls.ca()))
                    .keyManager(new File(tls.certificate()), new File(tls.key()))
                    .build())
            .user(bytes(access.user()))
            .password(bytes(access.password()))
            .build();
    return new Jetcd(client, timeout, notices);
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private record Jetcd(Client client, Duration timeout, Consumer<Notice> notices)
      implements Connection {

    @Override
    public long put(String key, String value) throws IOException {
      return await("put", client.getKVClient().put(bytes(key), bytes(value)))
          .getHeader()
          .getRevision();
    }

    @Override
    public long list(String prefix) throws IOException {
      var all = GetOption.builder().isPrefix(true).build();
      return await("list", client.getKVClient().get(bytes(prefix), all)).getKvs().size();
    }

    /// jetcd also reports the errors from which it recovers. It completes what it gives up.
    @Override
    public void lock(String name, Duration ttl) throws IOException {
      long lease = await("grant", client.getLeaseClient().grant(ttl.toSeconds())).getID();
      var _ =
          client
              .getLeaseClient()
              .keepAlive(
                  lease,
                  Observers.<LeaseKeepAliveResponse>builder()
                      .onCompleted(
                          () -> notices.accept(new Notice.SessionLost("renewals have ended")))
                      .build());
      var _ = await("lock", client.getLockClient().lock(bytes(name), lease));
    }

    @Override
    public void renew() {}

    @Override
    public void watch(String key, long revision) {
      var lastError = new AtomicReference<>("no error");
      var _ =
          client
              .getWatchClient()
              .watch(
                  bytes(key),
                  WatchOption.builder().withRevision(revision).build(),
                  response ->
                      response
                          .getEvents()
                          .forEach(event ->
                              notices.accept(
                                  new Notice.Event(event.getKeyValue().getModRevision()))),
                  error -> lastError.set(error.toString()),
                  () -> notices.accept(new Notice.WatchEnded("after " + lastError.get())));
    }

    @Override
    public void close() {
      client.close();
    }

    private <T> T await(String call, Future<T> answer) throws IOException {
      try {
        return Uninterruptibles.getUninterruptibly(answer, timeout.toSeconds(), TimeUnit.SECONDS);
      } catch (ExecutionException | TimeoutException e) {
        throw new IOException(call + ": " + Throwables.getRootCause(e), e);
      }
    }
  }
}
