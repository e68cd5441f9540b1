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
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Resolves host names for a gRPC channel, and again when a connection is lost. Lookups run on a
/// separate thread, because DNS may be slow.
public final class HostNameResolver extends NameResolver {

  private final SynchronizationContext channel;
  private final Supplier<List<InetSocketAddress>> hosts;
  private @Nullable Listener2 listener;
  private boolean resolving;
  private boolean again;

  /// @param hosts supplies at least one unresolved address; called for each lookup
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
    poll();
  }

  @Override
  public void refresh() {
    channel.execute(this::poll);
  }

  private void poll() {
    again = resolving;
    if (!resolving && listener != null) {
      resolving = true;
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
    channel.execute(() -> notifyListener(found, why));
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

  private void notifyListener(List<EquivalentAddressGroup> found, String failure) {
    resolving = false;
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
      poll();
    }
  }

  @Override
  public void shutdown() {
    listener = null;
  }

  /// Returns `host:port`. A name that [URI] rejects, such as `etcd_1` or `etcd.1`, gets no port:
  /// gRPC would treat the port as part of the name, and no certificate would match.
  public static String authority(InetSocketAddress host) {
    String name = host.getHostString();
    if (name.indexOf(':') >= 0) {
      return (name.startsWith("[") ? name : "[" + name + "]") + ":" + host.getPort();
    }
    try {
      return new URI(null, null, name, host.getPort(), null, null, null).getRawAuthority();
    } catch (URISyntaxException _) {
      return name;
    }
  }
}
