package io.kvorum.node.datadir;

import io.kvorum.node.config.Url;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Checks whether two lists of URLs refer to the same listeners, first by text and then by resolved
/// address. Failed lookups are retried for a while, because DNS often comes up after the member.
public final class UrlComparison {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /// Turns a host name into addresses.
  @FunctionalInterface
  public interface Resolver {
    List<InetAddress> resolve(String host) throws UnknownHostException;
  }

  private final Resolver resolver;
  private final Duration timeout;
  private String lastError = "none";

  public UrlComparison(Resolver resolver, Duration timeout) {
    this.resolver = resolver;
    this.timeout = timeout;
  }

  /// With the machine's resolver.
  public static UrlComparison ofThisMachine() {
    return new UrlComparison(host -> Arrays.asList(InetAddress.getAllByName(host)), TIMEOUT);
  }

  /// Whether the URLs are equivalent, in any order.
  public boolean same(List<String> left, List<String> right) {
    if (left.stream().sorted().toList().equals(right.stream().sorted().toList())) {
      return true;
    }
    if (left.size() != right.size()) {
      return false;
    }
    Set<String> resolvedLeft = resolveAll(left);
    Set<String> resolvedRight = resolvedLeft == null ? null : resolveAll(right);
    return resolvedLeft != null && Objects.equals(resolvedLeft, resolvedRight);
  }

  /// Why the last name did not resolve.
  public String lastError() {
    return lastError;
  }

  private @Nullable Set<String> resolveAll(List<String> urls) {
    var resolved = new TreeSet<String>();
    for (String text : urls) {
      List<InetAddress> addresses;
      Url url;
      try {
        url = Url.parse(text);
        addresses = resolveWithRetries(url.host());
      } catch (IllegalArgumentException | UnknownHostException e) {
        lastError = String.valueOf(e.getMessage());
        return null;
      }
      addresses.forEach(address ->
          resolved.add(url.scheme() + "://" + address.getHostAddress() + ":" + url.port()));
    }
    return resolved;
  }

  private List<InetAddress> resolveWithRetries(String host) throws UnknownHostException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      try {
        return resolver.resolve(host);
      } catch (UnknownHostException e) {
        if (System.nanoTime() - deadline >= 0) {
          throw e;
        }
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }
}
