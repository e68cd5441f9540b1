package io.kvorum.operator.model;

import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/// The names of a cluster's objects. A member, its StoreMember, its Pod and its volume claim are
/// all named `<cluster>-<serial>`. Serials only increase, so a name is never reused.
public record Naming(String cluster, String namespace) {

  public static final int PEER_PORT = 2380;
  public static final int CLIENT_PORT = 2379;
  public static final int METRICS_PORT = 2381;
  public static final int ADMIN_PORT = 2382;

  private static final Pattern SERIAL = Pattern.compile("[1-9][0-9]{0,8}");

  public String member(int serial) {
    return cluster + "-" + serial;
  }

  /// The Job that fills a new member's volume.
  public static String restoreJob(String member) {
    return member + "-restore";
  }

  /// The Secret of a user that the cluster has for itself.
  public String secretOf(BuiltInUser user) {
    return cluster + "-" + user.name().toLowerCase(Locale.ROOT);
  }

  public String peerService() {
    return cluster + "-peer";
  }

  /// The name of the client Service, unless the spec gives one.
  public String defaultClientService() {
    return cluster + "-client";
  }

  public String bootstrapState() {
    return cluster + "-bootstrap";
  }

  public String host(String member) {
    return member + "." + peerService() + "." + namespace + ".svc";
  }

  public String peerUrl(String member, Scheme scheme) {
    return scheme.text() + "://" + host(member) + ":" + PEER_PORT;
  }

  public String clientUrl(String member, Scheme scheme) {
    return scheme.text() + "://" + host(member) + ":" + CLIENT_PORT;
  }

  public String adminUrl(String member) {
    return "https://" + host(member) + ":" + ADMIN_PORT;
  }

  /// Whether the peer URL is one this operator gave to the member, under either scheme.
  public boolean isPeerUrlOf(String member, String url) {
    return url.contains(member) && url.equals(peerUrl(member, Scheme.of(url)));
  }

  /// The serial in a member's name; empty if the name is not that of a member of this cluster.
  public OptionalInt serial(String name) {
    if (!name.startsWith(cluster + "-")) {
      return OptionalInt.empty();
    }
    String digits = name.substring(cluster.length() + 1);
    return SERIAL.matcher(digits).matches()
        ? OptionalInt.of(Integer.parseInt(digits))
        : OptionalInt.empty();
  }

  /// The serial in a peer URL; empty if the operator would not have generated that URL.
  public OptionalInt serialOfPeerUrl(String url) {
    int from = url.indexOf("://") + 3;
    int to = url.indexOf('.', from);
    if (from < 3 || to < 0) {
      return OptionalInt.empty();
    }
    String name = url.substring(from, to);
    return isPeerUrlOf(name, url) ? serial(name) : OptionalInt.empty();
  }

  /// A command for a message, such as `kubectl logs demo-1 -n default`.
  public String kubectl(String command, String object) {
    return "kubectl %s %s -n %s".formatted(command, object, namespace);
  }

  /// The names by which a Pod can reach a Service.
  public static List<String> serviceHosts(String service, String namespace, String clusterDomain) {
    String qualified = service + "." + namespace;
    return List.of(service, qualified, qualified + ".svc", qualified + ".svc." + clusterDomain);
  }
}
