package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.api.model.APIResource;
import io.fabric8.kubernetes.api.model.APIResourceList;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.utils.URLUtils;
import io.kvorum.crds.Api;
import io.kvorum.node.net.background.Timers;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Follows the [CrdGaps] through the API server's discovery and OpenAPI documents. Every account
/// may read those, whereas reading a CRD needs a ClusterRole.
///
/// While a document cannot be read, what it last showed stands. [StrictWrites] keeps the records
/// whole in any case.
public final class InstalledCrds {
  private static final Logger LOG = LoggerFactory.getLogger(InstalledCrds.class);

  private static final String API = Api.GROUP + "/" + Api.VERSION;
  private static final ObjectMapper JSON = new ObjectMapper();

  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /// Somebody may be waiting to see that the CRDs which they have applied are the right ones.
  private static final Duration INTERVAL_WITH_GAPS = Duration.ofSeconds(2);

  private static final Duration REQUEST_LIMIT = Duration.ofSeconds(30);

  private final KubernetesClient client;
  private List<CrdGaps.Gap> ofKinds = List.of();
  private List<CrdGaps.Gap> ofSchemas = List.of();

  /// Names the OpenAPI document that was read last, so that it is sent again only after a change.
  private String entityTag = "\"\"";

  private boolean isUnreadable;
  private volatile CrdGaps gaps = CrdGaps.NONE;

  public InstalledCrds(KubernetesClient client) {
    this.client = client;
  }

  /// Any thread may ask.
  public CrdGaps gaps() {
    return gaps;
  }

  /// Keeps the gaps up to date from now on.
  public void follow(ScheduledExecutorService executor) {
    Timers.after(
        executor,
        interval().toMillis(),
        TimeUnit.MILLISECONDS,
        () -> {
          refresh();
          follow(executor);
        });
  }

  /// The time until the next [#refresh] is due.
  public Duration interval() {
    return gaps.all().isEmpty() ? INTERVAL : INTERVAL_WITH_GAPS;
  }

  /// Asks the API server, and logs what has changed. One thread at a time calls it.
  public CrdGaps refresh() {
    try {
      ofKinds = CrdGaps.ofKinds(servedResources());
      readSchemas();
      isUnreadable = false;
    } catch (KubernetesClientException | IOException | ExecutionException e) {
      if (!isUnreadable) {
        LOG.info("cannot check the CRDs now: {}", e.getMessage());
      }
      isUnreadable = true;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    var now = new CrdGaps(Stream.concat(ofKinds.stream(), ofSchemas.stream()).toList());
    if (!now.equals(gaps)) {
      now.finding()
          .ifPresentOrElse(
              finding -> LOG.warn("{}", finding.message()),
              () -> LOG.info("the CRDs now have all that this operator needs"));
    }
    gaps = now;
    return now;
  }

  private Set<String> servedResources() {
    APIResourceList group = client.getApiResources(API);
    return group == null
        ? Set.of()
        : group.getResources().stream().map(APIResource::getName).collect(Collectors.toSet());
  }

  private void readSchemas() throws IOException, ExecutionException, InterruptedException {
    String path = "openapi/v3/apis/" + API;
    HttpClient http = client.getHttpClient();
    HttpResponse<byte[]> response =
        http.sendAsync(
                http.newHttpRequestBuilder()
                    .uri(URLUtils.join(client.getMasterUrl().toString(), path))
                    .header("Accept", "application/json")
                    .header("If-None-Match", entityTag)
                    .timeout(REQUEST_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                    .build(),
                byte[].class)
            .get();
    if (response.isSuccessful()) {
      ofSchemas = CrdGaps.ofSchemas(JSON.readTree(response.body()));
      entityTag = Objects.requireNonNullElse(response.header("ETag"), entityTag);
    } else if (response.code() != HttpURLConnection.HTTP_NOT_MODIFIED) {
      throw new IOException("GET /%s returns HTTP %d".formatted(path, response.code()));
    }
  }
}
