package io.kvorum.node.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Which requests run, by their headers and the address at which they arrive.
final class BrowserGuardTest {

  private static final List<String> OWN = List.of("a.example", "orders-0.orders-peer.shop.svc");

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          curl                         | 127.0.0.1 | 127.0.0.1:2379     |                                           | 200
          IPv6                         | ::1       | [::1]:2379         | accept-language=en                        | 200
          HTTP/1.0                     | 127.0.0.1 | ''                 |                                           | 200
          a port-forward               | 127.0.0.1 | LocalHost.:2379    | accept-language=en                        | 200
          an advertised name           | 127.0.0.1 | A.example:2379     | accept-language=en                        | 200
          a name on the network        | 10.0.0.1  | etcd.corp.example  |                                           | 200
          Node's fetch                 | 10.0.0.1  | etcd.corp.example  | accept-language=* sec-fetch-mode=cors     | 200
          the machine's name on Debian | 127.0.1.1 | m1.corp.example    |                                           | 200
          a sidecar, by Service        | 127.0.0.1 | orders:2379        |                                           | 200
          a sidecar, by namespace      | 127.0.0.1 | orders.shop:2379   |                                           | 200
          a sidecar, by full name      | 127.0.0.1 | o.x.svc.cluster.local |                                        | 200
          a reverse proxy              | 127.0.0.1 | etcd.corp.example  | x-forwarded-for=10.0.0.2                  | 200
          a WebSocket library          | 10.0.0.1  | 10.0.0.1:1         | upgrade=websocket origin=http://10.0.0.1:1 | 200
          a listed page                | 10.0.0.1  | etcd.corp.example  | accept-language=en origin=http://ui.example | 200
          another page                 | 127.0.0.1 | 127.0.0.1:2379     | origin=https://page.example               | 403
          a sandboxed page             | 127.0.0.1 | 127.0.0.1:2379     | origin=null                               | 403
          a page on another port       | 127.0.0.1 | localhost:1        | upgrade=websocket origin=http://localhost:2 | 403
          a look-alike                 | 127.0.0.1 | localhost          | origin=http://ui.example.page.example     | 403
          a rebound POST               | 10.0.0.1  | page.example       | origin=http://page.example                | 403
          a rebound WebSocket          | 10.0.0.1  | page.example       | upgrade=websocket origin=http://page.example | 403
          a rebound GET                | 127.0.0.1 | page.example:2379  |                                           | 421
          one behind a TCP gateway     | 10.0.0.1  | page.example:23790 | accept-language=en                        | 421
          one that poses as a proxy    | 127.0.0.1 | page.example       | accept-language= x-forwarded-for=10.0.0.2 | 421
          one that poses as a Service  | 127.0.0.1 | page.shop          | accept-language=en                        | 421
          one that poses as an address | 127.0.0.1 | 127.0.0.1.page.example |                                       | 421
          one that poses as localhost  | 127.0.0.1 | localhost.page.example. |                                      | 421
          """)
  void request_runsUnlessAPageMayHaveSentIt(
      String story, String local, String host, String more, int status) {
    var headers = new HashMap<>(Map.of("host", host));
    for (String header : more == null ? List.<String>of() : List.of(more.split(" ", -1))) {
      headers.put(header.split("=", 2)[0], header.split("=", 2)[1]);
    }
    var guard = new BrowserGuard(List.of("http://ui.example"), List.of(), OWN);
    assertThat(status(guard, local, headers)).as(story).isEqualTo(status);
  }

  @Test
  void listedHosts_areTheOnlyOnes_butProbesMayUseAnAddress() {
    var guard = new BrowserGuard(List.of(), List.of("b.example"), OWN);
    assertThat(status(guard, "10.0.0.1", Map.of("host", "10.0.0.1"))).isEqualTo(421);
    for (String host : List.of("10.0.0.1", "b.example")) {
      assertThat(status(guard.forMonitoring(), "127.0.0.1", Map.of("host", host))).isEqualTo(200);
    }
  }

  @Test
  void star_allowsAll() {
    var guard = new BrowserGuard(List.of("*"), List.of("*"), OWN);
    assertThat(status(guard, "127.0.0.1", Map.of("host", "page.example", "origin", "null")))
        .isEqualTo(200);
  }

  private static int status(BrowserGuard guard, String local, Map<String, String> headers) {
    var address = new InetSocketAddress(InetAddress.ofLiteral(local), 2379);
    var rejection = guard.rejection(new BrowserGuard.Request(headers::get, false, address));
    return rejection == null ? 200 : rejection.status();
  }
}
