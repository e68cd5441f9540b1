package io.kvorum.testkit;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/// HTTP requests to the programs under test.
public final class Http {

  private static final Duration BOUND = Duration.ofSeconds(30);
  private static final HttpClient CLIENT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(BOUND).build();

  /// The status and body of a response.
  public record Answer(int status, String body) {}

  private Http() {}

  /// Sends one GET. Throws if the connection is refused.
  public static Answer get(String url) throws IOException {
    try {
      HttpResponse<String> response =
          CLIENT.send(
              HttpRequest.newBuilder(URI.create(url)).timeout(BOUND).build(),
              HttpResponse.BodyHandlers.ofString());
      return new Answer(response.statusCode(), response.body());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while asking " + url, e);
    }
  }

  /// Waits until the URL returns 200. Fails immediately if the program exits.
  public static void awaitOk(Program program, String url, Duration bound) {
    program.awaitWhileAlive("200 from " + url, bound, () -> get(url).status() == 200);
  }
}
