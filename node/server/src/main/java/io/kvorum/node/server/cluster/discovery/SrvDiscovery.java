package io.kvorum.node.server.cluster.discovery;

import static io.kvorum.node.config.StartFailure.configuration;

import io.kvorum.node.config.DiscoveryConfig;
import io.kvorum.node.config.Url;
import io.kvorum.node.net.dns.SrvAnswer;
import io.kvorum.node.net.dns.SrvLookup;
import io.kvorum.node.net.dns.SrvTarget;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reads the initial members from SRV records: those in `_etcd-server-ssl._tcp` (`https`), followed
/// by those in `_etcd-server._tcp` (`http`). A member finds itself by address and port. The other
/// members publish their names later.
public final class SrvDiscovery {

  private static final Logger LOG = LoggerFactory.getLogger(SrvDiscovery.class);

  /// How long to retry unresponsive name servers and unresolved names. DNS often comes up after the
  /// member.
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final Records records;
  private final Addresses addresses;
  private final Duration timeout;

  /// Looks up the SRV records of a service in a domain.
  @FunctionalInterface
  interface Records {
    SrvAnswer tcp(String service, String domain);
  }

  /// Resolves a host name.
  @FunctionalInterface
  interface Addresses {
    InetAddress[] of(String host) throws UnknownHostException;
  }

  SrvDiscovery(Records records, Addresses addresses, Duration timeout) {
    this.records = records;
    this.addresses = addresses;
    this.timeout = timeout;
  }

  /// With the name servers of this machine.
  public static SrvDiscovery ofThisMachine() {
    SrvLookup records = SrvLookup.ofThisMachine();
    return new SrvDiscovery(records::tcp, InetAddress::getAllByName, TIMEOUT);
  }

  /// The result of one lookup.
  private sealed interface Outcome {

    /// @param cluster as in `--initial-cluster`
    record Members(String cluster) implements Outcome {}

    /// @param again whether a retry may succeed
    record Nothing(String why, boolean again) implements Outcome {}
  }

  /// Finds all members, this one among them.
  ///
  /// @return as in `--initial-cluster`
  public String find(DiscoveryConfig.Dns place, DiscoveredMember self) {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      switch (lookUp(place, self)) {
        case Outcome.Members(String cluster) -> {
          return cluster;
        }
        case Outcome.Nothing(String why, boolean again) -> {
          if (!again || System.nanoTime() - deadline >= 0) {
            throw configuration(why);
          }
          LOG.warn("discovery: {}; asking again in {} s", why, PAUSE.toSeconds());
        }
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  private Outcome lookUp(DiscoveryConfig.Dns place, DiscoveredMember self) {
    String suffix = place.suffix().isEmpty() ? "" : "-" + place.suffix();
    var urls = new LinkedHashSet<Url>();
    var failures = new ArrayList<String>();
    boolean silent = false;
    for (Service service :
        List.of(
            new Service("etcd-server-ssl" + suffix, "https"),
            new Service("etcd-server" + suffix, "http"))) {
      switch (records.tcp(service.name(), place.domain())) {
        case SrvAnswer.Found(List<SrvTarget> targets) ->
            targets.forEach(target -> urls.add(service.url(target)));
        case SrvAnswer.Missing(String name) -> failures.add(name + ": no such records");
        case SrvAnswer.Silent(String name, String why) -> {
          failures.add(name + ": " + why);
          silent = true;
        }
      }
    }
    // Partial records would give a wrong cluster, so retry if any lookup got no answer.
    return silent || urls.isEmpty()
        ? new Outcome.Nothing(
            "error querying DNS SRV records: " + String.join("; ", failures), silent)
        : named(List.copyOf(urls), self);
  }

  /// An SRV service name and the URL scheme of its members.
  private record Service(String name, String scheme) {

    Url url(SrvTarget target) {
      String host = target.host().indexOf(':') < 0 ? target.host() : "[" + target.host() + "]";
      return Url.parse(scheme + "://" + host + ":" + target.port());
    }
  }

  /// Gives this member its name, and the others numbers.
  private Outcome named(List<Url> urls, DiscoveredMember self) {
    var unknown = new TreeSet<String>();
    Set<String> own = places(self.peerUrls(), unknown);
    var pairs = new ArrayList<String>();
    var unmatched = new ArrayList<String>();
    boolean found = false;
    int number = 0;
    for (Url url : urls) {
      if (places(List.of(url), unknown).stream().noneMatch(own::contains)) {
        if (self.name().equals("" + number)) {
          number++;
        }
        pairs.add(number++ + "=" + url.text());
      } else if (self.peerUrls().stream().anyMatch(mine -> mine.secure() == url.secure())) {
        pairs.add(self.name() + "=" + url.text());
        found = true;
      } else {
        unmatched.add(url.text());
      }
    }
    LOG.info("discovery: DNS lists {}", pairs);
    if (found && number == 0) {
      return new Outcome.Nothing(
          "the SRV records list only this member: publish those of the others, or form a cluster"
              + " of one with --initial-cluster",
          true);
    }
    if (found) {
      return new Outcome.Members(String.join(",", pairs));
    }
    if (!unmatched.isEmpty()) {
      return new Outcome.Nothing(
          "bootstrap at "
              + String.join(", ", unmatched)
              + " from DNS has scheme mismatch with expected peer "
              + Url.join(self.peerUrls()),
          false);
    }
    return new Outcome.Nothing(
        "cannot find local etcd member \""
            + self.name()
            + "\" in SRV records: none of "
            + urls
            + " is at "
            + Url.join(self.peerUrls())
            + (unknown.isEmpty() ? "" : "; cannot resolve: " + unknown),
        !unknown.isEmpty());
  }

  /// Returns the host and port of each URL, both as written and for each resolved address.
  private Set<String> places(List<Url> urls, Set<String> unknown) {
    var places = new TreeSet<String>();
    for (Url url : urls) {
      places.add(url.host() + " " + url.port());
      try {
        for (InetAddress address : addresses.of(url.host())) {
          places.add(address.getHostAddress() + " " + url.port());
        }
      } catch (UnknownHostException e) {
        unknown.add(url.host());
      }
    }
    return places;
  }
}
