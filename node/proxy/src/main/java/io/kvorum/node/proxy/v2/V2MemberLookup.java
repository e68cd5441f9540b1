package io.kvorum.node.proxy.v2;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.kvorum.node.net.dns.Hosts;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Asks the peer ports for the URLs of all members: Kvorum members by the peer protocol, etcd
/// members by HTTP.
public final class V2MemberLookup {

  private static final Duration BOUND = Duration.ofSeconds(2);

  private final HttpClient http;
  private final Probe probe;

  /// Asks a Kvorum member by the peer protocol.
  @FunctionalInterface
  public interface Probe {
    Optional<Urls> ask(URI peerUrl, long deadlineMillis);
  }

  /// The peer and client URLs of a cluster's members.
  public record Urls(List<URI> peers, List<URI> clients) {
    public Urls {
      peers = List.copyOf(peers);
      clients = List.copyOf(clients);
    }
  }

  V2MemberLookup(HttpClient http, Probe probe) {
    this.http = http;
    this.probe = probe;
  }

  /// Returns the URLs from the first peer that responds, or empty if none does.
  Optional<Urls> ask(List<URI> peerUrls) throws InterruptedException {
    for (URI peer : peerUrls) {
      Optional<Urls> urls = probe.ask(peer, BOUND.toMillis());
      if (urls.isEmpty()) {
        urls = askByHttp(peer);
      }
      if (urls.isPresent()) {
        return urls;
      }
    }
    return Optional.empty();
  }

  private Optional<Urls> askByHttp(URI peer) throws InterruptedException {
    try {
      HttpResponse<String> response =
          http.send(
              HttpRequest.newBuilder(Hosts.dialable(peer.resolve("/members")))
                  .timeout(BOUND)
                  .GET()
                  .build(),
              HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() != 200
          || !(JsonTrees.parse(response.body()) instanceof ArrayNode members)) {
        return Optional.empty();
      }
      var peers = new ArrayList<URI>();
      var clients = new ArrayList<URI>();
      for (JsonNode member : members) {
        add(peers, member, "peerURLs");
        add(clients, member, "clientURLs");
      }
      return clients.isEmpty() ? Optional.empty() : Optional.of(new Urls(peers, clients));
    } catch (IOException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static void add(List<URI> urls, JsonNode member, String name) {
    if (member.has(name)) {
      JsonTrees.texts(member, name).forEach(url -> urls.add(URI.create(url)));
    }
  }
}
