package io.kvorum.node.server.api.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.Payload;
import io.kvorum.node.config.NodeConfigReader;
import io.kvorum.node.config.ProxyConfigReader;
import io.kvorum.node.config.SignMethod;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.TokenSpec;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.net.dns.Hosts;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.node.server.FuzzedStore;
import io.kvorum.node.server.api.PeerUrls;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.testkit.fuzz.FuzzTarget;
import io.kvorum.testkit.fuzz.FuzzedParser;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// The texts that a member reads: its configuration, DNS records, URLs and tokens.
final class MemberTextFuzzTest extends FuzzTarget {

  private static final String YAML =
      """
      x-tls: &tls {auto-tls: yes, client-cert-auth: n}
      name: !!binary YQ==
      heartbeat-interval: 0o144
      quota-backend-bytes: 1e9
      grpc-keepalive-timeout: 20s
      log-outputs: [stderr, "a\\'b"]
      peer-transport-security:
        <<: [*tls]
      discovery-config: {client: {dial-timeout: 2000000000}}
      """;

  @Override
  protected List<FuzzedParser> parsers() throws Exception {
    Path file = temporaryFile();
    Method cluster = method("node.datadir.InitialCluster", "parse", String.class, String.class);
    Method srv = method("node.net.dns.SrvTarget", "parse", String.class);
    Method resolver = method("node.net.dns.SearchList", "parse", List.class);
    Method timeout = method("node.server.http.gateway.GrpcTimeout", "of", String.class);
    return List.of(
        FuzzedParser.ofBytes(
                yaml -> configure(List.of("--config-file=" + Files.write(file, yaml))),
                StartFailure.class)
            .seeds(YAML)
            .findings("<<: &a [{<<: *a}]", doublingAliases()),
        FuzzedParser.ofText(MemberTextFuzzTest::flags, StartFailure.class)
            .seeds(
                "--name a --listen-client-urls=http://[::1]:1,unix://s:0 --advertise-client-urls=http://a:1",
                "--auto-compaction-mode=periodic --auto-compaction-retention=1 --election-timeout=0x500 --max-request-bytes=1000000",
                "--feature-gates=InitialCorruptCheck=true --cors=http://a --auth-token-ttl=300 --tls-min-version=TLS1.2",
                "--discovery-token=t --discovery-endpoints=a:1 --discovery-dial-timeout=2s",
                "grpc-proxy start --endpoints=http://a:1 --listen-addr=127.0.0.1:2 --namespace=n",
                "gateway start --endpoints=a:1 --retry-delay=1m")
            .findings("--version=x"),
        FuzzedParser.ofText(GoDuration::parse, IllegalArgumentException.class)
            .seeds("-1h2.5m3µs")
            .findings("1s".repeat(4_000)),
        FuzzedParser.ofText(TokenSpec::parse, StartFailure.class)
            .seeds("jwt,priv-key=k,sign-method=HS256,ttl=5m"),
        FuzzedParser.ofText(text -> call(cluster, text, "token"), StartFailure.class)
            .seeds("a=http://a:1,b=https://[::1]:2"),
        FuzzedParser.ofText(text -> PeerUrls.dialable(List.of(text)).forEach(Hosts::place))
            .seeds("http://a_b:1", "https://[::1%1]:2"),
        FuzzedParser.ofText(text -> call(srv, text), IllegalArgumentException.class)
            .seeds("0 5 2380 a.example."),
        FuzzedParser.ofText(text -> call(resolver, text.lines().toList()))
            .seeds("search a b\noptions ndots:5"),
        FuzzedParser.ofText(text -> call(timeout, text)).seeds("100m"),
        tokens(),
        passwordHashes());
  }

  private static String doublingAliases() {
    return IntStream.range(0, 19)
        .mapToObj(i -> "x-%d: &%<d {<<: [*%d, *%<d]}\n".formatted(i + 1, i))
        .collect(Collectors.joining("", "x-0: &0 {name: a}\n", "<<: *19"));
  }

  private static void flags(String line) {
    List<String> words = List.of(line.split(" ", -1));
    // No argument can hold a zero byte, and no input may choose a file to read.
    if (line.contains("\0") || line.contains("config-file")) {
      return;
    }
    if (ProxyConfigReader.handles(words)) {
      ProxyConfigReader.read(words);
    } else {
      configure(words);
    }
  }

  private static void configure(List<String> words) {
    NodeConfigReader.read(words, Map.of(), () -> "10.1.2.3");
  }

  /// The text is a token of each kind, and the claims of a genuine one.
  private static FuzzedParser tokens() throws IOException {
    Path secret = Files.writeString(temporaryFile(), "secret");
    var spec = new TokenSpec.Jwt("", secret.toString(), SignMethod.HS256, Duration.ofMinutes(5));
    JwtKeys keys = JwtKeys.read(spec);
    var jwt = new JwtTokens(spec, keys, () -> 1_000);
    var simple =
        new SimpleTokens(
            new TokenTable(
                spec.ttl(),
                new Machine(HeapBudget.ofProcess(), 2, () -> 0, new Protections()),
                5,
                1));
    Accounts accounts = Accounts.read(FuzzedStore.filled().store().latest());
    return FuzzedParser.ofText(
            text -> {
              assertThat(simple.resolve(text, accounts))
                  .isNotInstanceOf(TokenProvider.Resolution.Valid.class);
              assertThat(jwt.secretOf(text)).isNotNull();
              assertThat(jwt.resolve(text, accounts)).isEqualTo(TokenProvider.BAD);
              jwt.resolve(keys.sign(new Payload(text)), accounts);
            })
        .seeds(
            "abcdefghijklmnop-7",
            jwt.issue("secret", new Outcome.Authenticated(0, "stranger", Bytes.EMPTY, 5, 0)),
            "{\"username\":\"u\",\"revision\":5,\"nbf\":1,\"exp\":2e3}");
  }

  /// A client may send a hash in place of a password. A higher cost than 4 is slow by design.
  private static FuzzedParser passwordHashes() {
    var passwords = new Passwords(4, 2);
    return FuzzedParser.ofText(hash ->
            assertThat(passwords.matches("wrong", hash.replaceAll("\\$[+\\d]\\d\\$", "\\$04\\$")))
                .isFalse())
        .seeds(passwords.hash("right"))
        .findings("", "$2a$04$" + "$".repeat(53));
  }
}
