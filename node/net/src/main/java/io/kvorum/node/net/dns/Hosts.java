package io.kvorum.node.net.dns;

import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Connects to hosts whose names have an underscore. gRPC and the JDK's HTTP client reject such
/// names, but Docker Compose generates them, and they resolve normally.
public final class Hosts extends NameResolverProvider {

  private static final String SCHEME = "kvorum-host";

  /// Below the DNS resolver, which stays the default for targets without a scheme.
  private static final int PRIORITY = 0;

  static {
    NameResolverRegistry.getDefaultRegistry().register(new Hosts());
  }

  private Hosts() {}

  /// Returns the gRPC target for a host and port.
  public static String target(String host, int port) {
    try {
      return new URI(SCHEME, null, "/" + port + "/" + host, null).toString();
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("invalid host: " + host, e);
    }
  }

  /// Returns a URL that the JDK's HTTP client accepts. A host name that it would reject is replaced
  /// by its address, which blocks for the lookup.
  ///
  /// @throws ConnectException if the host is unknown, as that client does
  public static URI dialable(URI url) throws ConnectException {
    if (url.getHost() != null || url.getRawAuthority() == null) {
      return url;
    }
    InetSocketAddress name = place(url);
    InetAddress address;
    try {
      address = InetAddress.getByName(name.getHostString());
    } catch (UnknownHostException e) {
      throw new ConnectException(e.getMessage());
    }
    if ("https".equals(url.getScheme())) {
      ReplacedNames.add(name, new InetSocketAddress(address, name.getPort()));
    }
    String host = address.getHostAddress();
    return URI.create(
        url.toString()
            .replaceFirst(
                "//([^/?#]*@)?[^:/?#]*",
                "//$1" + (host.indexOf(':') < 0 ? host : "[" + host + "]")));
  }

  /// Returns the unresolved host and port of an `http` or `https` URL.
  ///
  /// @throws IllegalArgumentException if it has no host or an invalid port
  public static InetSocketAddress place(URI url) {
    int usual = "https".equals(url.getScheme()) ? 443 : 80;
    if (url.getHost() != null) {
      return InetSocketAddress.createUnresolved(
          url.getHost(), url.getPort() < 0 ? usual : url.getPort());
    }
    String authority = url.getRawAuthority();
    if (authority == null) {
      throw new IllegalArgumentException("no host in " + url);
    }
    String[] hostAndPort = authority.substring(authority.lastIndexOf('@') + 1).split(":", 2);
    boolean hasPort = hostAndPort.length == 2 && !hostAndPort[1].isEmpty();
    return InetSocketAddress.createUnresolved(
        hostAndPort[0], hasPort ? Integer.parseInt(hostAndPort[1]) : usual);
  }

  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    if (!SCHEME.equals(target.getScheme())) {
      return null;
    }
    String[] place = target.getPath().split("/", 3);
    var host = InetSocketAddress.createUnresolved(place[2], Integer.parseInt(place[1]));
    return new HostNameResolver(args.getSynchronizationContext(), () -> List.of(host));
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
}
