package io.kvorum.node.server.cluster.discovery;

import static io.kvorum.node.config.StartFailure.configuration;

import io.kvorum.node.config.DiscoveryConfig;
import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.Url;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Finds the initial members of a cluster. Each registers under a shared token, and the first
/// `size` registrations form the cluster. A member that restarts before the cluster forms finds its
/// earlier registration.
public final class TokenDiscovery implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(TokenDiscovery.class);

  /// How long to retry an unreachable service.
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(32);

  private final DiscoveryBackend keys;

  /// The service's location, for messages.
  private final String where;

  private final Duration timeout;

  TokenDiscovery(DiscoveryBackend keys, String where, Duration timeout) {
    this.keys = keys;
    this.where = where;
    this.timeout = timeout;
  }

  /// Discovery through a v2 API URL.
  public static TokenDiscovery at(DiscoveryConfig.Http place) {
    return new TokenDiscovery(new V2Registry(place), place.url().toString(), TIMEOUT);
  }

  /// Discovery through v3 API keys.
  public static TokenDiscovery at(DiscoveryConfig.Registry place) {
    return new TokenDiscovery(
        new V3Registry(place),
        V3Registry.prefix(place.token()) + " of " + Url.join(place.endpoints()),
        TIMEOUT);
  }

  /// Registers this member and waits for the others.
  ///
  /// @return the initial members, in the format of `--initial-cluster`
  public String find(DiscoveredMember self) {
    int size = withRetries("asking for the size of the cluster", keys::size);
    LOG.atInfo().addKeyValue("at", where).addKeyValue("size", size).log("discovery: begins");
    List<DiscoveryBackend.Registered> registered =
        withRetries("listing the members", keys::list).members();
    if (place(registered, self.id()) < 0) {
      requireNotFull(registered.size(), size, registered);
      withRetries("registering", () -> keys.register(self.id(), self.value()));
    }
    return initialMembers(self.id(), self.value(), size);
  }

  private String initialMembers(String memberId, String self, int size) {
    int seen = -1;
    while (true) {
      DiscoveryBackend.Listing listing = withRetries("listing the members", keys::list);
      List<DiscoveryBackend.Registered> members = listing.members();
      int place = place(members, memberId);
      if (place < 0) {
        throw configuration(
            "discovery: the registration of this member has vanished from " + where);
      }
      if (!members.get(place).value().equals(self)) {
        throw configuration(
            "discovery: found duplicate id: member "
                + memberId
                + " is registered as "
                + members.get(place).value()
                + ", not as "
                + self);
      }
      requireNotFull(place, size, members);
      if (members.size() >= size) {
        return joined(members.subList(0, size));
      }
      if (members.size() != seen) {
        seen = members.size();
        LOG.info("discovery: {} of {} members have registered", seen, size);
      }
      withRetries("waiting for the other members", () -> keys.awaitChange(listing.index() + 1));
    }
  }

  private static int place(List<DiscoveryBackend.Registered> members, String memberId) {
    for (int i = 0; i < members.size(); i++) {
      if (members.get(i).id().equals(memberId)) {
        return i;
      }
    }
    return -1;
  }

  private void requireNotFull(int before, int size, List<DiscoveryBackend.Registered> members) {
    if (before >= size) {
      throw new FullClusterException(
          "discovery: cluster is full: %d members have registered at %s for a cluster of %d; add this one with 'member add' and start it with --initial-cluster-state=existing"
              .formatted(before, where, size),
          joined(members.subList(0, size)));
    }
  }

  /// Waits for all initial members without registering.
  ///
  /// @return the initial members, in the format of `--initial-cluster`
  public String observe() {
    int size = withRetries("asking for the size of the cluster", keys::size);
    while (true) {
      DiscoveryBackend.Listing listing = withRetries("listing the members", keys::list);
      if (listing.members().size() >= size) {
        return joined(listing.members().subList(0, size));
      }
      withRetries("waiting for the members", () -> keys.awaitChange(listing.index() + 1));
    }
  }

  private static String joined(List<DiscoveryBackend.Registered> initialMembers) {
    var names = new ArrayList<String>();
    var members = new ArrayList<String>();
    for (DiscoveryBackend.Registered initialMember : initialMembers) {
      String name = initialMember.value().replaceAll("=.*", "");
      if (names.contains(name)) {
        throw configuration(
            "discovery: found duplicate name: two members are named \""
                + name
                + "\": give each its own --name, and use a new token");
      }
      names.add(name);
      members.add(initialMember.value());
    }
    return String.join(",", members);
  }

  /// One request to the service.
  private interface Question<T> {
    T ask() throws IOException, InterruptedException;
  }

  /// Retries with backoff while the service is unreachable.
  private <T> T withRetries(String what, Question<T> question) {
    long deadline = System.nanoTime() + timeout.toNanos();
    Duration pause = FIRST_PAUSE;
    while (true) {
      try {
        return question.ask();
      } catch (IOException e) {
        String why = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
        if (System.nanoTime() + pause.toNanos() - deadline > 0) {
          throw configuration(
              "discovery: too many retries: " + what + " at " + where + " failed: " + why);
        }
        LOG.warn(
            "discovery: {} at {} failed, retrying in {} s: {}",
            what,
            where,
            pause.toSeconds(),
            why);
        LockSupport.parkNanos(pause.toNanos());
        pause = pause.multipliedBy(2);
        pause = pause.compareTo(LONGEST_PAUSE) > 0 ? LONGEST_PAUSE : pause;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new StartFailure(ExitCode.FATAL, "interrupted during discovery", e);
      }
    }
  }

  @Override
  public void close() {
    keys.close();
  }
}
