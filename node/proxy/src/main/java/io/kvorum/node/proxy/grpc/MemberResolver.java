package io.kvorum.node.proxy.grpc;

import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.kvorum.node.config.Endpoint;
import io.kvorum.node.net.dns.HostNameResolver;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A gRPC name resolver for the members. The list may change at run time. Host names are resolved
/// again when a connection is lost.
final class MemberResolver extends NameResolverProvider {

  static final String SCHEME = "kvorum-members";

  /// Above the default DNS resolver, which takes all unclaimed schemes.
  private static final int PRIORITY = 5;

  private volatile List<Endpoint> endpoints;
  private volatile @Nullable HostNameResolver resolver;

  MemberResolver(List<Endpoint> endpoints) {
    this.endpoints = List.copyOf(endpoints);
  }

  List<Endpoint> endpoints() {
    return endpoints;
  }

  /// Replaces the member list.
  void follow(List<Endpoint> others) {
    endpoints = List.copyOf(others);
    HostNameResolver open = resolver;
    if (open != null) {
      open.refresh();
    }
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  @Override
  protected int priority() {
    return PRIORITY;
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    if (!SCHEME.equals(target.getScheme())) {
      return null;
    }
    var opened = new HostNameResolver(args.getSynchronizationContext(), this::places);
    resolver = opened;
    return opened;
  }

  private List<InetSocketAddress> places() {
    return endpoints.stream()
        .map(endpoint ->
            InetSocketAddress.createUnresolved(
                endpoint.host().isEmpty() ? "127.0.0.1" : endpoint.host(), endpoint.port()))
        .toList();
  }
}
