package io.kvorum.node.discovery;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;

/// etcd's v2 discovery protocol. `GET /new?size=3` creates a token, and members started with
/// `--discovery` register under it and wait for each other.
final class DiscoveryService {

  /// A long poll ends after this time and the client repeats it, because the server cannot detect a
  /// client that has disconnected.
  private static final Duration LONGEST_WAIT = Duration.ofSeconds(50);

  private static final int MAX_WAITING = 2_000;
  private static final int MAX_VALUE_LENGTH = 4_096;
  private static final int DEFAULT_SIZE = 3;
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,127}");

  private static final String USAGE =
      """
      Discovery for new clusters of Kvorum or etcd.

      GET /new?size=3    creates a token for a cluster of three and returns its URL;
                         start each member with --discovery and that URL
      GET /TOKEN         lists the registered members
      """;

  private final Client client;
  private final DiscoveryWaiters changes;
  private final Limits limits;
  private final TokenRateLimit creations;
  private final Semaphore waiting = new Semaphore(MAX_WAITING);

  /// @param tokenLife how long a token and its registrations are kept
  record Limits(int maxSize, int newPerMinute, Duration tokenLife) {}

  DiscoveryService(Client client, DiscoveryWaiters changes, Limits limits) {
    this.client = client;
    this.changes = changes;
    this.limits = limits;
    this.creations = new TokenRateLimit(limits.newPerMinute());
  }

  /// Handles a request. A failure of the backing cluster gives status 503.
  DiscoveryResponse answer(DiscoveryRequest request) throws InterruptedException {
    try {
      return switch (request.path().size()) {
        case 0 -> request.isGet() ? DiscoveryResponse.text(200, USAGE) : notAllowed();
        case 1 -> top(request.path().getFirst(), request);
        default -> below(request);
      };
    } catch (ClientFailure e) {
      return DiscoveryResponse.message(503, "the backing cluster is unavailable: " + e.text());
    } catch (IOException e) {
      return DiscoveryResponse.message(
          503, "the backing cluster is unavailable: " + e.getMessage());
    }
  }

  private DiscoveryResponse top(String word, DiscoveryRequest request)
      throws ClientFailure, IOException, InterruptedException {
    if (!request.isGet()) {
      return notAllowed();
    }
    return switch (word) {
      case "new" -> create(request);
      case "health" -> {
        var _ = registry().read("health");
        yield DiscoveryResponse.text(200, "OK");
      }
      case "robots.txt" -> DiscoveryResponse.text(200, "User-agent: *\nDisallow: /\n");
      case String token -> {
        if (!NAME.matcher(token).matches()) {
          yield DiscoveryResponse.notFound("/" + token, 0);
        }
        yield isWait(request) ? awaited(token, "", request) : list(token);
      }
    };
  }

  private DiscoveryResponse create(DiscoveryRequest request) throws ClientFailure, IOException {
    String given = request.parameter("size");
    int size;
    try {
      size = given.isEmpty() ? DEFAULT_SIZE : Integer.parseInt(given);
    } catch (NumberFormatException e) {
      size = 0;
    }
    if (size < 1 || size > limits.maxSize()) {
      return DiscoveryResponse.text(
          400, "size must be a number from 1 to %d\n".formatted(limits.maxSize()));
    }
    if (!creations.allows(request.client(), System.nanoTime())) {
      return DiscoveryResponse.text(
          429,
          "rate limit exceeded: at most %d tokens per minute\n".formatted(limits.newPerMinute()));
    }
    String token = registry().create(size, limits.tokenLife());
    return DiscoveryResponse.text(200, request.base() + "/" + token);
  }

  private DiscoveryResponse below(DiscoveryRequest request)
      throws ClientFailure, IOException, InterruptedException {
    String token = request.path().getFirst();
    String rest = String.join("/", request.path().subList(1, request.path().size()));
    if (!NAME.matcher(token).matches()) {
      return DiscoveryResponse.notFound("/" + token, 0);
    }
    if (rest.equals("_config/size")) {
      return request.isGet() ? size(token) : notAllowed();
    }
    if (!NAME.matcher(rest).matches()) {
      return DiscoveryResponse.notFound(key(token) + "/" + rest, 0);
    }
    return switch (request.method()) {
      case "GET" -> isWait(request) ? awaited(token, rest, request) : member(token, rest);
      case "PUT" -> register(token, rest, request);
      case "DELETE" -> remove(token, rest);
      case String _ -> notAllowed();
    };
  }

  private DiscoveryResponse size(String token) throws ClientFailure, IOException {
    DiscoveryRegistry.Snapshot now = registry().read(token);
    String key = key(token) + "/_config/size";
    return now.size()
        .map(size -> got(DiscoveryResponse.node(key, size), now.revision()))
        .orElseGet(() -> DiscoveryResponse.notFound(key, now.revision()));
  }

  private DiscoveryResponse list(String token) throws ClientFailure, IOException {
    DiscoveryRegistry.Snapshot now = registry().read(token);
    if (now.size().isEmpty()) {
      return DiscoveryResponse.notFound(key(token), now.revision());
    }
    List<ObjectNode> children =
        now.members().stream()
            .map(member -> DiscoveryResponse.node(key(token) + "/" + id(token, member), member))
            .toList();
    return got(DiscoveryResponse.directory(key(token), children, now.size().get()), now.revision());
  }

  private DiscoveryResponse member(String token, String id) throws ClientFailure, IOException {
    DiscoveryRegistry.Snapshot now = registry().read(token);
    String key = key(token) + "/" + id;
    return now.members().stream()
        .filter(member -> id(token, member).equals(id))
        .findFirst()
        .map(member -> got(DiscoveryResponse.node(key, member), now.revision()))
        .orElseGet(() -> DiscoveryResponse.notFound(key, now.revision()));
  }

  private static DiscoveryResponse got(ObjectNode node, long index) {
    return DiscoveryResponse.event(200, "get", node, Optional.empty(), index);
  }

  private DiscoveryResponse register(String token, String id, DiscoveryRequest request)
      throws ClientFailure, IOException {
    String value = request.parameter("value");
    if (value.indexOf('=') < 1 || value.length() > MAX_VALUE_LENGTH) {
      return DiscoveryResponse.badForm("the form field 'value' must be NAME=PEER_URL");
    }
    boolean onlyNew = request.parameter("prevExist").equals("false");
    String key = key(token) + "/" + id;
    return switch (registry().register(token, id, value, onlyNew)) {
      case DiscoveryRegistry.Registration.Done(long revision, Optional<KeyValue> previous) -> {
        long created = previous.map(KeyValue::getCreateRevision).orElse(revision);
        yield DiscoveryResponse.event(
            previous.isPresent() ? 200 : 201,
            onlyNew ? "create" : "set",
            DiscoveryResponse.node(key, value, revision, created),
            previous.map(before -> DiscoveryResponse.node(key, before)),
            revision);
      }
      case DiscoveryRegistry.Registration.Exists(long revision) ->
          DiscoveryResponse.exists(key, revision);
      case DiscoveryRegistry.Registration.NoToken(long revision) ->
          DiscoveryResponse.notFound(key(token), revision);
      case DiscoveryRegistry.Registration.Full(long revision) ->
          DiscoveryResponse.tooMany(key, revision);
    };
  }

  private DiscoveryResponse remove(String token, String id) throws ClientFailure, IOException {
    DiscoveryRegistry.Removal removal = registry().remove(token, id);
    String key = key(token) + "/" + id;
    return removal
        .previous()
        .map(before ->
            DiscoveryResponse.event(
                200,
                "delete",
                DiscoveryResponse.gone(key, before, removal.revision()),
                Optional.of(DiscoveryResponse.node(key, before)),
                removal.revision()))
        .orElseGet(() -> DiscoveryResponse.notFound(key, removal.revision()));
  }

  private static boolean isWait(DiscoveryRequest request) {
    return request.parameter("wait").equals("true");
  }

  /// Waits for the first registration at or after `waitIndex`.
  ///
  /// @param id the only member to wait for, or empty for any
  private DiscoveryResponse awaited(String token, String id, DiscoveryRequest request)
      throws ClientFailure, IOException, InterruptedException {
    if (!waiting.tryAcquire()) {
      return DiscoveryResponse.message(503, "too many waiting requests: try again");
    }
    try (DiscoveryWaiters.Waiter waiter = changes.waiter(token)) {
      long deadline = System.nanoTime() + LONGEST_WAIT.toNanos();
      DiscoveryRegistry.Snapshot now = registry().read(token);
      long from = waitIndex(request, now.revision() + 1);
      while (true) {
        if (now.size().isEmpty()) {
          return DiscoveryResponse.notFound(key(token), now.revision());
        }
        Optional<DiscoveryResponse> news = firstSince(now, token, id, from);
        if (news.isPresent()) {
          return news.get();
        }
        if (!waiter.await(deadline - System.nanoTime())) {
          return DiscoveryResponse.nothing(now.revision());
        }
        now = registry().read(token);
      }
    } finally {
      waiting.release();
    }
  }

  private static long waitIndex(DiscoveryRequest request, long otherwise) {
    try {
      return Long.parseLong(request.parameter("waitIndex"));
    } catch (NumberFormatException none) {
      return otherwise;
    }
  }

  private static Optional<DiscoveryResponse> firstSince(
      DiscoveryRegistry.Snapshot now, String token, String id, long from) {
    return now.members().stream()
        .filter(member -> id.isEmpty() || id(token, member).equals(id))
        .filter(member -> member.getModRevision() >= from)
        .min((left, right) -> Long.compare(left.getModRevision(), right.getModRevision()))
        .map(member ->
            DiscoveryResponse.event(
                200,
                member.getVersion() == 1 ? "create" : "set",
                DiscoveryResponse.node(key(token) + "/" + id(token, member), member),
                Optional.empty(),
                now.revision()));
  }

  private static DiscoveryResponse notAllowed() {
    return DiscoveryResponse.message(405, "Method Not Allowed");
  }

  private DiscoveryRegistry registry() {
    return new DiscoveryRegistry(client.sharing());
  }

  private static String key(String token) {
    return DiscoveryRegistry.PREFIX + token;
  }

  private static String id(String token, KeyValue member) {
    return member
        .getKey()
        .toStringUtf8()
        .substring(DiscoveryRegistry.membersPrefix(token).length());
  }
}
