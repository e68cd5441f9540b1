package io.kvorum.node.net.dns;

import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Finds the addresses of hosts for a gRPC channel, and again when a connection is lost. Names are
/// looked up on a thread of its own: a name server may be slow.
public final class HostNameResolver extends NameResolver {

  private final SynchronizationContext channel;
  private final Supplier<List<InetSocketAddress>> hosts;
  private @Nullable Listener2 listener;
  private boolean looking;
  private boolean again;

  /// @param hosts unresolved, at least one; asked for at each look-up
  public HostNameResolver(SynchronizationContext channel, Supplier<List<InetSocketAddress>> hosts) {
    this.channel = channel;
    this.hosts = hosts;
  }

  @Override
  public String getServiceAuthority() {
    return authority(hosts.get().getFirst());
  }

  @Override
  public void start(Listener2 heard) {
    listener = heard;
    look();
  }

  @Override
  public void refresh() {
    channel.execute(this::look);
  }

  private void look() {
    again = looking;
    if (!looking && listener != null) {
      looking = true;
      Thread.ofVirtual().name("host-lookup").start(this::lookUp);
    }
  }

  private void lookUp() {
    List<EquivalentAddressGroup> found = new ArrayList<>();
    String failure = "";
    for (InetSocketAddress host : hosts.get()) {
      try {
        found.add(addresses(host));
      } catch (UnknownHostException e) {
        failure = "cannot resolve " + authority(host);
      }
    }
    String why = failure;
    channel.execute(() -> tell(found, why));
  }

  private static EquivalentAddressGroup addresses(InetSocketAddress host)
      throws UnknownHostException {
    var addresses = new ArrayList<SocketAddress>();
    for (InetAddress address : InetAddress.getAllByName(host.getHostString())) {
      addresses.add(new InetSocketAddress(address, host.getPort()));
    }
    return new EquivalentAddressGroup(
        addresses,
        Attributes.newBuilder()
            .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, authority(host))
            .build());
  }

  private void tell(List<EquivalentAddressGroup> found, String failure) {
    looking = false;
    if (listener == null) {
      return;
    }
    var _ =
        listener.onResult2(
            ResolutionResult.newBuilder()
                .setAddressesOrError(
                    found.isEmpty()
                        ? StatusOr.fromStatus(Status.UNAVAILABLE.withDescription(failure))
                        : StatusOr.fromValue(found))
                .build());
    if (again) {
      look();
    }
  }

  @Override
  public void shutdown() {
    listener = null;
  }

  /// Host and port as they stand in a URL. Of a name with an underscore gRPC would take the port
  /// for a part, and find no certificate that is for such a host: it stands alone.
  private static String authority(InetSocketAddress host) {
    String name = host.getHostString();
    return name.indexOf('_') >= 0
        ? name
        : (name.indexOf(':') >= 0 ? "[" + name + "]" : name) + ":" + host.getPort();
  }
}
