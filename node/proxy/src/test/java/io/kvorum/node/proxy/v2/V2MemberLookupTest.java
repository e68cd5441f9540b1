package io.kvorum.node.proxy.v2;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Whose member list the v2 proxy takes. It also keeps that list for its next start.
final class V2MemberLookupTest {

  /// The first known peer gives the answer in question, and the others that of cluster `a`.
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a stranger, a, m1 m2 m3, b, x1 x2, m1 m2 m3",
    "a stranger at the start, '', m1 m2 m3, b, x1 x2, m1 m2 m3",
    "a stranger on an IP address, a, 10.0.0.1 10.0.0.2, b, 10.0.0.1 10.0.0.9, 10.0.0.1 10.0.0.2",
    "new members, a, m1 m2 m3, a, x1 x2, x1 x2",
    "a recovery under one name, a, m1 m2 m3, b, m1, m1",
    "a restore on the same addresses, a, 10.0.0.1, b, 10.0.0.1 10.0.0.2, 10.0.0.1 10.0.0.2",
    "an alias at the start, '', alias, b, x1 x2, alias"
  })
  void peers(String story, String knownId, String known, String id, String listed, String expected)
      throws InterruptedException {
    List<URI> peers = urls(known);
    try (HttpClient http = HttpClient.newHttpClient()) {
      var lookup =
          new V2MemberLookup(
              http,
              (peer, _) ->
                  Optional.of(
                      peer.equals(peers.getFirst())
                          ? new V2MemberLookup.Urls(id, urls(listed), urls(listed))
                          : new V2MemberLookup.Urls("a", peers, peers)));
      assertThat(lookup.ask(knownId, peers).orElseThrow().peers())
          .as(story)
          .isEqualTo(urls(expected));
    }
  }

  private static List<URI> urls(String hosts) {
    return Stream.of(hosts.split(" ", -1))
        .map(host -> URI.create("http://" + host + ":2380"))
        .toList();
  }
}
