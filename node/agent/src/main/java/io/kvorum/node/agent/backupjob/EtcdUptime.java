package io.kvorum.node.agent.backupjob;

import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.cluster.ClientChannels;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.net.dns.Hosts;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads from the metrics on etcd's client port for how long that member has been running.
final class EtcdUptime {
  private static final int MAX_BYTES = 8 << 20;

  /// Linux tells the time of its boot only in whole seconds.
  private static final Duration PRECISION = Duration.ofSeconds(1);

  private static final Pattern STARTED =
      Pattern.compile("(?m)^process_start_time_seconds (\\d+(?:\\.\\d+)?(?:e\\+\\d+)?)$");

  private EtcdUptime() {}

  /// Empty if the endpoint does not tell.
  static Optional<Duration> of(ClientEndpoint endpoint, ClientConfig.Tls tls, Duration timeout) {
    if (endpoint.isUnix()) {
      return Optional.empty();
    }
    boolean isSecure = endpoint.secure() || tls.wanted();
    var address =
        URI.create((isSecure ? "https://" : "http://") + endpoint.authority() + "/metrics");
    HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    try {
      HttpClient http =
          (isSecure ? builder.sslContext(ClientChannels.context(tls)) : builder).build();
      try {
        HttpResponse<String> answer =
            http.sendAsync(
                    HttpRequest.newBuilder(Hosts.dialable(address)).build(),
                    HttpResponse.BodyHandlers.limiting(
                        HttpResponse.BodyHandlers.ofString(), MAX_BYTES))
                .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
                .join();
        return parse(answer.body(), answer.headers().firstValue("date").orElse(""));
      } finally {
        http.shutdownNow();
      }
    } catch (ClientFailure | ConnectException | CompletionException _) {
      return Optional.empty();
    }
  }

  /// Both times are of etcd's own clock. A proxy has no server's ID, and tells only of itself.
  ///
  /// @param date the answer's HTTP header
  static Optional<Duration> parse(String metrics, String date) {
    Matcher started = STARTED.matcher(metrics);
    if (!started.find() || !metrics.contains("\netcd_server_id{")) {
      return Optional.empty();
    }
    var start = Instant.ofEpochMilli((long) (Double.parseDouble(started.group(1)) * 1_000));
    try {
      Instant now = DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from);
      return Optional.of(Duration.between(start, now).minus(PRECISION));
    } catch (DateTimeParseException _) {
      return Optional.empty();
    }
  }
}
