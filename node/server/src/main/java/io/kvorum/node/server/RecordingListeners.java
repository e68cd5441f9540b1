package io.kvorum.node.server;

import io.grpc.ServerServiceDefinition;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.server.listener.ClientListeners;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.process.SystemdNotify;
import java.util.List;
import java.util.function.Predicate;

/// Records in the data directory that the member has joined, then opens the client ports and
/// notifies systemd. From then on a missing log counts as damage.
final class RecordingListeners implements ClientListeners {

  private final ClientListeners listeners;
  private final DataDirectory directory;

  RecordingListeners(ClientListeners listeners, DataDirectory directory) {
    this.listeners = listeners;
    this.directory = directory;
  }

  @Override
  public void open(
      List<ServerServiceDefinition> services,
      HttpHandler v2,
      LocalStatus status,
      Predicate<HttpCall> isRoot) {
    directory.recordFormed();
    listeners.open(services, v2, status, isRoot);
    SystemdNotify.notifyReady();
  }

  @Override
  public void drain(long rejectMillis) {
    listeners.drain(rejectMillis);
  }

  @Override
  public boolean isDrained(boolean butOne) {
    return listeners.isDrained(butOne);
  }

  @Override
  public void close(long deadlineMillis) {
    listeners.close(deadlineMillis);
  }

  @Override
  public ClientMemory memory() {
    return listeners.memory();
  }
}
