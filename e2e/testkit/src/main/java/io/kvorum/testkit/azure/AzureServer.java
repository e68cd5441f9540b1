package io.kvorum.testkit.azure;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
  private static final Pattern LENGTH = Pattern.compile("(?i)\r\ncontent-length: (\\d+)");

  /// Decides what a client gets. The connection ends after it.
  public interface Filter {
    Filter NONE = (_, azurite) -> azurite.call();

    /// Returns the bytes of the answer.
    ///
    /// @param head the request's line and headers
    /// @param azurite passes the request on, and returns the answer
    byte[] answer(String head, Callable<byte[]> azurite) throws Exception;
  }

  private final InetAddress address = InetAddress.ofLiteral(Loopback.next(PORT, RELAY_PORT));
  private final Program azurite;
  private final ServerSocket relay;
  private volatile Filter filter = Filter.NONE;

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
    relay = new ServerSocket(RELAY_PORT, 50, address);
    Thread.startVirtualThread(this::accept);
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

  public void filter(Filter next) {
    filter = next;
  }

  /// Returns an answer as Azure gives it for an error.
  public static byte[] rejection(int status, String code) {
    return "HTTP/1.1 %d No\r\nx-ms-error-code: %s\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"
        .formatted(status, code)
        .getBytes(ISO_8859_1);
  }

  /// Returns the first half of an answer.
  public static byte[] cut(byte[] answer) {
    return Arrays.copyOf(answer, answer.length / 2);
  }

  private void accept() {
    try {
      while (true) {
        Socket client = relay.accept();
        Thread.startVirtualThread(() -> serve(client));
      }
    } catch (IOException _) {
      // The server was closed.
    }
  }

  private void serve(Socket client) {
    try (client) {
      var in = new BufferedInputStream(client.getInputStream());
      String head = head(in);
      Matcher length = LENGTH.matcher(head);
      byte[] body = in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
      client.getOutputStream().write(filter.answer(head, () -> send(head, body)));
    } catch (IOException _) {
      // The client has gone.
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static String head(InputStream in) throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException();
      }
      head.append((char) next);
    }
    return head.toString();
  }

  private byte[] send(String head, byte[] body) throws IOException {
    try (var socket = new Socket(address, PORT)) {
      socket.setSoTimeout((int) BOUND.toMillis());
      socket.setTcpNoDelay(true);
      String last = head.replaceFirst("\r\n", "\r\nConnection: close\r\n");
      socket.getOutputStream().write(last.getBytes(ISO_8859_1));
      socket.getOutputStream().write(body);
      return socket.getInputStream().readAllBytes();
    }
  }

  @Override
  public void close() throws IOException {
    azurite.close();
    relay.close();
  }
}
