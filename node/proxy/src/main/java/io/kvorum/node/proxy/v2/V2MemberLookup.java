package io.kvorum.node.proxy.v2;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.google.common.net.InetAddresses;
import io.kvorum.node.net.dns.Hosts;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Asks the peer ports for the URLs of all members: Kvorum members by the peer protocol, etcd
/// members by HTTP.
public final class V2MemberLookup {

  /// Members send it in responses. A Kvorum member rejects a request in which it is not its own.
  static final String CLUSTER_ID = "x-etcd-cluster-id";

  private static final Duration BOUND = Duration.ofSeconds(2);

  private final HttpClient http;
  private final Probe probe;

  /// Asks a Kvorum member by the peer protocol.
  @FunctionalInterface
  public interface Probe {
    Optional<Urls> ask(URI peerUrl, long deadlineMillis);
  }

  /// The peer and client URLs of a cluster's members.
  ///
  /// @param clusterId in hexadecimal; empty if the peer does not tell it
  public record Urls(String clusterId, List<URI> peers, List<URI> clients) {
    public Urls {
      peers = List.copyOf(peers);
      clients = List.copyOf(clients);
    }

    /// Whether these are the members behind the known peer URLs, and not strangers on an old
    /// address. A restored cluster has another ID, but the name that was asked or most of the URLs.
    boolean continues(String knownId, List<URI> known, URI asked) {
      Set<InetSocketAddress> places = peers.stream().map(Hosts::place).collect(Collectors.toSet());
      InetSocketAddress place = Hosts.place(asked);
      long kept = known.stream().map(Hosts::place).filter(places::contains).count();
      // Whoever has an IP address may advertise it.
      boolean hasName =
          places.contains(place) && !InetAddresses.isInetAddress(place.getHostString());
      return (!knownId.isEmpty() && knownId.equals(clusterId))
          || hasName
          || kept > known.size() / 2;
    }
  }

  V2MemberLookup(HttpClient http, Probe probe) {
    this.http = http;
    this.probe = probe;
  }

  /// Returns the URLs from the first peer of the known cluster that responds, or empty if none
  /// does.
  ///
  /// @param clusterId empty if none is known yet. The peer URLs may then be aliases, so the client
  ///   URLs of any answer are the last resort. The next call asks the same peers again.
  Optional<Urls> ask(String clusterId, List<URI> peerUrls) throws InterruptedException {
    Optional<Urls> doubtful = Optional.empty();
    for (URI peer : peerUrls) {
      Optional<Urls> urls = probe.ask(peer, BOUND.toMillis());
      if (urls.isEmpty()) {
        urls = askByHttp(peer);
      }
      if (urls.filter(found -> found.continues(clusterId, peerUrls, peer)).isPresent()) {
        return urls;
      }
      doubtful = doubtful.isPresent() ? doubtful : urls;
    }
    return doubtful
        .filter(_ -> clusterId.isEmpty())
        .map(any -> new Urls("", peerUrls, any.clients()));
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
      String id = response.headers().firstValue(CLUSTER_ID).orElse("");
      return clients.isEmpty() ? Optional.empty() : Optional.of(new Urls(id, peers, clients));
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
