package io.kvorum.operator.users;

import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserStatus;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// What the users' loops have observed of their StoreUsers. Any thread may use it. If it is lost,
/// they observe it again, and members stay closed meanwhile.
public final class Comparison {
  private final Map<String, Result> byUid = new ConcurrentHashMap<>();

  /// @param generation that of the last comparison with the store; null if there was none
  /// @param secrets the version of its Secrets
  /// @param differs whether the store is known to lack what the user declares
  private record Result(@Nullable Long generation, String secrets, boolean differs) {}

  /// Whether what was compared under `before` says nothing about today: a member has begun to wait,
  /// or the closed store is down once more.
  public static boolean beginsAgain(
      ClosingRules.State before,
      Set<String> awaitedBefore,
      ClosingRules.State state,
      Set<String> awaited) {
    return !awaitedBefore.containsAll(awaited)
        || (before == ClosingRules.State.CLOSED && state == ClosingRules.State.DOWN);
  }

  /// Notes that the user's loop can do no more. A user that waits for something does not count.
  public void finish(StoreUser user, AccountStep.Report report, String secrets) {
    if (!report.waits()) {
      byUid.put(uid(user), new Result(generation(user), secrets, false));
    }
  }

  /// Notes that the user differs from the store.
  public void invalidate(StoreUser user) {
    byUid.merge(uid(user), new Result(null, "", true), (last, _) -> differing(last));
  }

  /// Notes the version of the user's Secrets, which was not compared with the store.
  public void saw(StoreUser user, String secrets) {
    byUid.merge(
        uid(user),
        new Result(null, secrets, false),
        (last, _) -> last.secrets().equals(secrets) ? last : differing(last));
  }

  private static Result differing(Result last) {
    return new Result(last.generation(), last.secrets(), true);
  }

  public boolean knows(StoreUser user) {
    return byUid.containsKey(uid(user));
  }

  /// The version of each user for a [Declaration]; null if one is unknown, or differs from the
  /// store.
  public @Nullable Map<String, String> versions(List<StoreUser> users, Instant now) {
    var versions = new TreeMap<String, String>();
    for (StoreUser user : users) {
      Result last = byUid.get(uid(user));
      if (last == null || last.differs() || hasOverdueCredentials(user, now)) {
        return null;
      }
      versions.put(uid(user), generation(user) + " " + last.secrets());
    }
    return versions;
  }

  /// Whether each of these users was compared with the store in its present generation.
  public boolean isComplete(List<StoreUser> users) {
    return users.stream()
        .allMatch(user -> {
          Result last = byUid.get(uid(user));
          return last != null && Objects.equals(last.generation(), generation(user));
        });
  }

  /// The names whose StoreUsers have all been compared. It also drops the deleted ones.
  public Set<String> compared(List<StoreUser> users) {
    byUid.keySet().retainAll(users.stream().map(Comparison::uid).collect(Collectors.toSet()));
    var names = new HashSet<>(UserRules.declared(users.stream()));
    names.removeAll(UserRules.declared(users.stream().filter(user -> !wasCompared(user))));
    return names;
  }

  private boolean wasCompared(StoreUser user) {
    Result last = byUid.get(uid(user));
    return last != null && last.generation() != null;
  }

  private static boolean hasOverdueCredentials(StoreUser user, Instant now) {
    Instant overlapEnds =
        Objects.requireNonNullElse(user.getStatus(), StoreUserStatus.EMPTY)
            .previousExpirationTime();
    return overlapEnds != null && !now.isBefore(overlapEnds);
  }

  private static long generation(StoreUser user) {
    return Objects.requireNonNullElse(user.getMetadata().getGeneration(), 0L);
  }

  private static String uid(StoreUser user) {
    return user.getMetadata().getUid();
  }
}
