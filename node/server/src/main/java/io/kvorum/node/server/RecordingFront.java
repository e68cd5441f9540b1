package io.kvorum.node.server;

import io.grpc.ServerServiceDefinition;
import io.kvorum.node.server.cluster.bootstrap.DataDirectory;
import io.kvorum.node.server.listener.ClientFront;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpPages;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.process.SystemdNotify;
import java.util.List;
import java.util.function.Predicate;

/// Records in the data directory that the member has joined, then opens the client ports and
/// notifies systemd. From then on a missing log counts as damage.
final class RecordingFront implements ClientFront {

  private final ClientFront front;
  private final DataDirectory directory;

  RecordingFront(ClientFront front, DataDirectory directory) {
    this.front = front;
    this.directory = directory;
  }

  @Override
  public void open(
      List<ServerServiceDefinition> services,
      HttpPages v2,
      LocalStatus status,
      Predicate<HttpCall> isRoot) {
    directory.recordFormed();
    front.open(services, v2, status, isRoot);
    SystemdNotify.notifyReady();
  }

  @Override
  public void drain(long refuseMillis) {
    front.drain(refuseMillis);
  }

  @Override
  public boolean isDrained(boolean butOne) {
    return front.isDrained(butOne);
  }

  @Override
  public void close(long deadlineMillis) {
    front.close(deadlineMillis);
  }

  @Override
  public ClientMemory memory() {
    return front.memory();
  }
}
