package io.kvorum.testkit.gcs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.testkit.Http;
import io.kvorum.testkit.HttpRelay;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// fake-gcs-server with one bucket, behind a relay that can change each answer.
///
/// The emulator has no credentials, and takes the question of how far an upload has come for its
/// end. So the relay imitates these parts as Google documents them: the token endpoint, the
/// metadata server, the check of tokens, and the status of an upload.
public final class GcsServer implements AutoCloseable {

  public static final String BUCKET = "backups";

  /// The service accounts that exist. An account's token is its name.
  public static final String WRITER = "writer";

  public static final String READER = "reader";

  private static final int PORT = 4443;
  private static final int RELAY_PORT = 4444;
  private static final Duration BOUND = Duration.ofMinutes(3);
  private static final Pattern UPLOAD = Pattern.compile("^PUT \\S*upload_id=(\\w+)");
  private static final Pattern ASSERTION =
      Pattern.compile("assertion=([\\w-]+\\.([\\w-]+))\\.([\\w-]+)");
  private static final Pattern ISSUER =
      Pattern.compile("\"iss\":\"(%s|%s)@".formatted(WRITER, READER));

  private final String host = Loopback.next(PORT, RELAY_PORT);
  private final KeyPair keys = newKeys();
  private final Map<String, byte[]> lastAnswerByUpload = new ConcurrentHashMap<>();
  private final Program emulator;
  private final HttpRelay relay;

  /// Starts a server with its data in memory, and waits until it is ready.
  public GcsServer() throws IOException {
    emulator = Program.command("fake-gcs-server", host + ":" + PORT, BUCKET).start();
    emulator.awaitLine("listening on", BOUND);
    relay = new HttpRelay(new InetSocketAddress(host, RELAY_PORT), this::answer);
  }

  private static KeyPair newKeys() {
    try {
      var generator = KeyPairGenerator.getInstance("RSA");
      generator.initialize(2048);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  public String endpoint() {
    return "http://" + metadataHost();
  }

  /// The value of `GCE_METADATA_HOST` that gives a program the identity of [#WRITER].
  public String metadataHost() {
    return host + ":" + RELAY_PORT;
  }

  /// Returns the key file of a service account, in one line. The account need not exist.
  public String key(String account) {
    return """
    {"type": "service_account", "client_email": "%s@test.iam.gserviceaccount.com", \
    "client_id": "1", "private_key_id": "1", "token_uri": "%s/token", \
    "private_key": "-----BEGIN PRIVATE KEY-----\\n%s\\n-----END PRIVATE KEY-----\\n"}\
    """
        .formatted(
            account,
            endpoint(),
            Base64.getEncoder().encodeToString(keys.getPrivate().getEncoded()));
  }

  /// Returns the list of all objects, in Google's JSON.
  public String listing() throws IOException {
    return Http.get("http://%s:%d/storage/v1/b/%s/o".formatted(host, PORT, BUCKET)).body();
  }

  public void filter(HttpRelay.Filter next) {
    relay.filter(next);
  }

  /// Returns an answer as Google gives it for an error.
  public static byte[] rejection(int status, String reason, String message) {
    return json(
        status,
        """
        {"error": {"code": %d, "message": "%s", "errors": [{"reason": "%s"}]}}\
        """
            .formatted(status, message, reason));
  }

  /// Returns an answer with this body.
  public static byte[] json(int status, String body) {
    return """
    HTTP/1.1 %d \r
    Content-Type: application/json\r
    Content-Length: %d\r
    Metadata-Flavor: Google\r
    Connection: close\r
    \r
    %s\
    """
        .formatted(status, body.getBytes(UTF_8).length, body)
        .getBytes(UTF_8);
  }

  private byte[] answer(String head, byte[] body) throws IOException, GeneralSecurityException {
    if (head.startsWith("POST /token ")) {
      return exchange(new String(body, UTF_8));
    }
    if (HttpRelay.header(head, "Metadata-Flavor").isPresent()) {
      return metadata(head.split(" ", 3)[1]);
    }
    String token = HttpRelay.header(head, "Authorization").orElse("");
    if (!token.equals("Bearer " + WRITER) && !token.equals("Bearer " + READER)) {
      return rejection(401, "authError", "Invalid Credentials");
    }
    if (token.equals("Bearer " + READER) && !head.startsWith("GET ")) {
      return rejection(403, "forbidden", "reader may not change objects.");
    }
    Matcher upload = UPLOAD.matcher(head);
    boolean isUpload = upload.find();
    if (isUpload && HttpRelay.header(head, "Content-Range").orElse("").equals("bytes */*")) {
      return lastAnswerByUpload.getOrDefault(upload.group(1), json(308, ""));
    }
    byte[] answer = HttpRelay.send(new InetSocketAddress(host, PORT), head, body);
    if (isUpload) {
      lastAnswerByUpload.put(upload.group(1), answer);
    }
    return answer;
  }

  /// Gives a token for a JWT that an existing account has signed.
  private byte[] exchange(String form) throws GeneralSecurityException {
    Matcher jwt = ASSERTION.matcher(form);
    if (jwt.find()) {
      var signature = Signature.getInstance("SHA256withRSA");
      signature.initVerify(keys.getPublic());
      signature.update(jwt.group(1).getBytes(UTF_8));
      Base64.Decoder base64 = Base64.getUrlDecoder();
      Matcher issuer = ISSUER.matcher(new String(base64.decode(jwt.group(2)), UTF_8));
      if (signature.verify(base64.decode(jwt.group(3))) && issuer.find()) {
        return token(issuer.group(1));
      }
    }
    return json(
        400, "{\"error\": \"invalid_grant\", \"error_description\": \"account not found\"}");
  }

  private static byte[] metadata(String path) {
    if (path.startsWith("/computeMetadata/v1/instance/service-accounts/default/token")) {
      return token(WRITER);
    }
    return json(path.equals("/") ? 200 : 404, "");
  }

  private static byte[] token(String account) {
    return json(200, "{\"access_token\": \"%s\", \"expires_in\": 3600}".formatted(account));
  }

  @Override
  public void close() throws IOException {
    emulator.close();
    relay.close();
  }
}
