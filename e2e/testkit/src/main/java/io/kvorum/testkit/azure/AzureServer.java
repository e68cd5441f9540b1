package io.kvorum.testkit.azure;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.HttpRelay;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// Azurite, Microsoft's emulator of Blob Storage, behind a relay that can change each answer. It
/// has one account with one container.
public final class AzureServer implements AutoCloseable {

  public static final String ACCOUNT = "kvorumtest";
  public static final String CONTAINER = "backups";
  public static final String KEY =
      Base64.getEncoder().encodeToString("kvorum-test-key".getBytes(UTF_8));

  private static final int PORT = 10_000;
  private static final int RELAY_PORT = 10_001;
  private static final Duration BOUND = Duration.ofMinutes(3);

  private final InetAddress address = InetAddress.ofLiteral(Loopback.next(PORT, RELAY_PORT));
  private final Program azurite;
  private final HttpRelay relay;

  /// Starts a server with its data in `directory`, and waits until it is ready.
  public AzureServer(Path directory) throws IOException {
    azurite =
        Program.command("azurite-blob", "--silent", "--disableTelemetry")
            .with("--blobHost", address.getHostAddress(), "--blobPort", Integer.toString(PORT))
            .with("--location", Files.createDirectories(directory).toString())
            .environment("AZURITE_ACCOUNTS", ACCOUNT + ":" + KEY)
            .start();
    azurite.awaitLine("successfully listens", BOUND);
    var _ = callContainer("PUT", "");
    relay = new HttpRelay(new InetSocketAddress(address, RELAY_PORT), this::send);
  }

  public String endpoint() {
    return "http://" + address.getHostAddress() + ":" + RELAY_PORT + "/" + ACCOUNT;
  }

  /// The variables that give a program the endpoint and the account key.
  public Map<String, String> variables() {
    return Map.of("AZURE_STORAGE_SERVICE_ENDPOINT", endpoint(), "AZURE_STORAGE_KEY", KEY);
  }

  /// Returns a SAS token for the account, with permissions such as `rwdl`.
  public static String sasToken(String permissions) {
    String expiry = "2099-01-01T00:00:00Z";
    String version = "2019-12-12";
    String signed =
        String.join("\n", ACCOUNT, permissions, "b", "co", "", expiry, "", "", version, "");
    try {
      var mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(Base64.getDecoder().decode(KEY), "HmacSHA256"));
      String signature = Base64.getEncoder().encodeToString(mac.doFinal(signed.getBytes(UTF_8)));
      return "sv=%s&ss=b&srt=co&sp=%s&se=%s&sig=%s"
          .formatted(version, permissions, expiry, URLEncoder.encode(signature, UTF_8));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Returns the list of all blobs, in Azure's XML.
  public String listing() throws IOException {
    return callContainer("GET", "&comp=list");
  }

  private String callContainer(String method, String query) throws IOException {
    String head =
        "%s /%s/%s?restype=container%s&%s HTTP/1.0\r\nHost: %s\r\n\r\n"
            .formatted(method, ACCOUNT, CONTAINER, query, sasToken("lc"), address.getHostAddress());
    String answer = new String(send(head, new byte[0]), UTF_8);
    assertThat(answer).startsWith("HTTP/1.1 20");
    return answer;
  }

  public void filter(HttpRelay.Filter next) {
    relay.filter(next);
  }

  /// Returns an answer as Azure gives it for an error.
  public static byte[] rejection(int status, String code) {
    return "HTTP/1.1 %d No\r\nx-ms-error-code: %s\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"
        .formatted(status, code)
        .getBytes(ISO_8859_1);
  }

  private byte[] send(String head, byte[] body) throws IOException {
    return HttpRelay.send(new InetSocketAddress(address, PORT), head, body);
  }

  @Override
  public void close() throws IOException {
    azurite.close();
    relay.close();
  }
}
