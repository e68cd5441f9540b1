package io.kvorum.node.client.cluster;

import io.kvorum.node.client.ChannelFactory.Limits;
import io.kvorum.node.client.ChannelFactory.Timeouts;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.Login;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.net.text.CsvList;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// A client's settings: endpoints, timeouts, limits, TLS and credentials.
public record ClientConfig(
    List<ClientEndpoint> endpoints,
    Duration commandTimeout,
    Timeouts timeouts,
    Limits limits,
    Tls tls,
    Credentials credentials) {

  /// The client's TLS files. An empty path means none.
  ///
  /// @param serverName the name to verify in server certificates; empty for the endpoint's host
  public record Tls(
      String certFile,
      String keyFile,
      String caFile,
      boolean skipVerify,
      boolean required,
      String serverName) {

    /// Whether connections are encrypted even when the endpoint does not say so.
    public boolean wanted() {
      return required || !certFile.isEmpty() || !keyFile.isEmpty() || !caFile.isEmpty();
    }
  }

  /// `user` is `name` or `name:password`, or empty for no authentication.
  public record Credentials(String user, String password) {
    public boolean lacksPassword() {
      return !user.isEmpty() && password.isEmpty() && !user.contains(":");
    }

    public Login login() {
      String[] parts = user.split(":", 2);
      return password.isEmpty() && parts.length == 2
          ? new Login(parts[0], parts[1])
          : new Login(user, password);
    }
  }

  // etcdctl's defaults.
  public static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(5);
  public static final Duration DIAL_TIMEOUT = Duration.ofSeconds(2);
  public static final Duration KEEPALIVE_TIME = Duration.ofSeconds(2);
  public static final Duration KEEPALIVE_TIMEOUT = Duration.ofSeconds(6);
  public static final int REQUEST_BYTES = 2 << 20;

  public ClientConfig {
    endpoints = List.copyOf(endpoints);
  }

  public ClientConfig withLimits(Limits others) {
    return new ClientConfig(endpoints, commandTimeout, timeouts, others, tls, credentials);
  }

  /// A copy with another command timeout.
  public ClientConfig withCommandTimeout(Duration newCommandTimeout) {
    return new ClientConfig(endpoints, newCommandTimeout, timeouts, limits, tls, credentials);
  }

  /// A copy for another cluster.
  public ClientConfig forCluster(List<ClientEndpoint> others, Tls tls, Credentials credentials) {
    return new ClientConfig(others, commandTimeout, timeouts, limits, tls, credentials);
  }

  /// The default timeouts and limits. A CPU limit stretches the timeouts.
  public static ClientConfig of(List<ClientEndpoint> endpoints, Tls tls, Credentials credentials) {
    CpuLimit cpu = CpuLimit.OF_PROCESS;
    return new ClientConfig(
        endpoints,
        cpu.stretch(COMMAND_TIMEOUT),
        new Timeouts(cpu.stretch(DIAL_TIMEOUT), KEEPALIVE_TIME, cpu.stretch(KEEPALIVE_TIMEOUT)),
        new Limits(REQUEST_BYTES, Integer.MAX_VALUE),
        tls,
        credentials);
  }

  /// The endpoints of an argument that is written like `--endpoints`.
  public static List<ClientEndpoint> endpoints(String list) throws ClientFailure {
    try {
      return endpoints(CsvList.parse(list));
    } catch (IllegalArgumentException e) {
      throw ClientFailure.badArguments(
          "bad endpoints %s: %s".formatted(GoText.quote(list), e.getMessage()));
    }
  }

  public static List<ClientEndpoint> endpoints(List<String> texts) throws ClientFailure {
    var endpoints = new ArrayList<ClientEndpoint>();
    for (String text : texts) {
      endpoints.add(endpoint(text));
    }
    if (endpoints.isEmpty()) {
      throw ClientFailure.of(ExitStatus.BAD_CONNECTION, "etcdclient: no available endpoints");
    }
    return endpoints;
  }

  public static ClientEndpoint endpoint(String text) throws ClientFailure {
    return ClientEndpoint.parse(text)
        .orElseThrow(() ->
            ClientFailure.badArguments(
                "bad endpoint %s: expected host:port, http://host:port or https://host:port"
                    .formatted(GoText.quote(text))));
  }
}
