package io.kvorum.node.client.cluster;

import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.net.dns.Hosts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/// Reads one value from a member's `/metrics` page.
public record MetricProbe(ClientConfig settings, String metric) {

  /// Returns 0 if the metric is unavailable.
  public double read(ClientEndpoint endpoint) throws ClientFailure {
    boolean secure = endpoint.secure() || settings.tls().wanted();
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(settings.timeouts().dial());
    if (secure) {
      builder.sslContext(ClientChannels.context(settings.tls()));
    }
    URI address = URI.create((secure ? "https://" : "http://") + endpoint.authority() + "/metrics");
    try (HttpClient client = builder.build()) {
      var request =
          HttpRequest.newBuilder(Hosts.dialable(address))
              .timeout(settings.commandTimeout())
              .build();
      return client
          .send(request, HttpResponse.BodyHandlers.ofString())
          .body()
          .lines()
          .filter(line -> line.startsWith(metric + " "))
          .mapToDouble(line -> Double.parseDouble(line.substring(metric.length())))
          .findFirst()
          .orElse(0);
    } catch (IOException | NumberFormatException unreadable) {
      return 0;
    } catch (InterruptedException e) {
      throw ClientFailure.interrupted();
    }
  }
}
