package io.kvorum.node.net.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.testkit.Seeds;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

final class HostsTest {

  private static final int SEEDS = 200;

  /// What stands in names that people give: Docker Compose's have underscores.
  private static final String LETTERS = "abz09_-.";

  private static String name(RandomGenerator random) {
    var name = new StringBuilder("a");
    for (int length = random.nextInt(20); length > 0; length--) {
      name.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
    }
    return name.append('1').toString();
  }

  @Test
  void everyName_hasAPlace() {
    Seeds.forEach(
        SEEDS,
        random -> {
          String name = name(random);
          int port = random.nextInt(1, 65_536);
          assertThat(Hosts.place(URI.create("http://" + name + ":" + port + "/a?b")))
              .isEqualTo(InetSocketAddress.createUnresolved(name, port));
          assertThat(Hosts.place(URI.create("https://" + name)))
              .isEqualTo(InetSocketAddress.createUnresolved(name, 443));
          assertThat(Hosts.place(URI.create("http://user:secret@" + name + ":" + port)))
              .isEqualTo(InetSocketAddress.createUnresolved(name, port));
          assertThat(certifiedName(InetSocketAddress.createUnresolved(name, port))).isEqualTo(name);
          assertThat(URI.create(Hosts.target(name, port)).getPath())
              .isEqualTo("/" + port + "/" + name);
        });
  }

  /// The name that gRPC expects in the certificate: the host of the authority, or else all of it.
  private static String certifiedName(InetSocketAddress host) {
    String authority = HostNameResolver.authority(host);
    return Objects.requireNonNullElse(URI.create("//" + authority).getHost(), authority);
  }

  @Test
  void addresses_areTargets_too() {
    assertThat(URI.create(Hosts.target("fe80::1%eth0", 1)).getPath()).isEqualTo("/1/fe80::1%eth0");
  }

  @Test
  void whatTheClientTakes_staysAsItIs() throws ConnectException {
    for (String url :
        new String[] {"http://127.0.0.1:1/a?b=c", "http://nowhere.invalid/", "/path"}) {
      assertThat(Hosts.dialable(URI.create(url))).isEqualTo(URI.create(url));
    }
  }

  @Test
  void unknownHost_isTold() {
    assertThatThrownBy(() -> Hosts.dialable(URI.create("http://no_host.invalid:1/")))
        .isInstanceOf(ConnectException.class)
        .hasMessageContaining("no_host.invalid");
  }
}
