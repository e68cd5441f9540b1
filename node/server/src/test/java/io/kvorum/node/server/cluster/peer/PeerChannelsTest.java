package io.kvorum.node.server.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.server.api.PeerUrls;
import io.kvorum.testkit.Seeds;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A peer URL is replicated to every member, and each dials it: none may make a member fail.
final class PeerChannelsTest {

  private static final EventLoopGroup LOOPS =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());

  private static final List<String> PARTS =
      List.of(
          "http",
          "https",
          "unix",
          "://",
          ":",
          "/",
          "//",
          "@",
          "?x",
          "#y",
          "%41",
          "%25eth0",
          "[::1]",
          "[fe80::1",
          "]",
          "127.0.0.1",
          "a-name",
          "a_name",
          "-",
          ".",
          "..",
          "ü",
          " ",
          "\u0000",
          "x".repeat(64),
          "long.".repeat(60),
          "0",
          "2380",
          "65535",
          "65536",
          "99999",
          "2147483648",
          "-1",
          "+1");

  private final PeerChannels channels = new PeerChannels(LOOPS, LOOPS, Optional.empty());

  @AfterAll
  static void stopLoops() {
    var _ = LOOPS.shutdownGracefully();
  }

  @Test
  void everyUrlThatPasses_canBeDialled() {
    Seeds.forEach(
        4_000,
        random -> {
          String text = url(random);
          for (URI url : PeerUrls.dialable(List.of(text))) {
            assertThat(url).hasToString(text);
            channels.open(new PeerAddress(url, InetAddress.getLoopbackAddress())).shutdownNow();
          }
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"[::1]", "[::1%1]", "[fe80::1%1]", "[::ffff:127.0.0.1]", "[::]", "127.1"})
  void everyAddressThatIsFound_canBeDialled(String host) {
    URI url = PeerUrls.dialable(List.of("http://" + host + ":2380")).getFirst();
    assertThat(PeerAddress.lookUp(url).join())
        .isNotEmpty()
        .allSatisfy(address -> channels.open(address).shutdownNow());
  }

  /// Often close to a good one.
  private static String url(RandomGenerator random) {
    var text = new StringBuilder();
    String[] good = {"http", "://", "a-name", ":", "2380", ""};
    for (String part : good) {
      text.append(random.nextInt(4) > 0 ? part : PARTS.get(random.nextInt(PARTS.size())));
    }
    return text.toString();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://127.0.0.1:2380",
        "https://demo-0.demo.default.svc:2380",
        "http://[::1]:2380",
        "http://a:65535"
      })
  void usualUrls_pass(String url) {
    assertThat(PeerUrls.dialable(List.of(url))).containsExactly(URI.create(url));
  }

  @ParameterizedTest
  @ValueSource(strings = {"http://127.0.0.1:99999", "http://a:0", "http://a", "a:1", "ftp://a:1"})
  void othersDoNot(String url) {
    assertThat(PeerUrls.dialable(List.of(url))).isEmpty();
  }
}
