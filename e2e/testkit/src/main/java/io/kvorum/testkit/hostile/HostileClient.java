package io.kvorum.testkit.hostile;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/// A client that attacks ports with generated [Attack] traffic and with mutated recordings of real
/// clients. It leaves some connections open in mid-request for a while, and aborts others.
///
/// Usage: `HostileClient SECONDS DIRECTORY URL…`. The directory may hold recordings from
/// [Recorder], and a certificate for ports that require one.
public final class HostileClient {

  /// The file name suffix of a recording.
  static final String RECORDING = ".recording";

  /// The file with the client's key and certificate, and its password.
  public static final String CERTIFICATE = "client.p12";

  public static final String PASSWORD = "hostile";

  private static final int THREADS = 4;
  private static final int CONNECT_MILLIS = 5_000;
  private static final int MAX_OPEN_MILLIS = 1_000;
  private static final List<Attack> ATTACKS = List.of(Attack.values());

  private final List<URI> targets;
  private final List<Recording> recordings;
  private final SSLContext tls;

  public HostileClient(Path directory, List<URI> targets)
      throws IOException, GeneralSecurityException {
    this.targets = List.copyOf(targets);
    this.recordings = recordings(directory);
    this.tls = tls(directory.resolve(CERTIFICATE));
  }

  private static List<Recording> recordings(Path directory) throws IOException {
    var recordings = new ArrayList<Recording>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.filter(f -> f.toString().endsWith(RECORDING)).sorted().toList()) {
        byte[] bytes = Files.readAllBytes(file);
        if (bytes.length > 0) {
          recordings.add(new Recording(bytes));
        }
      }
    }
    return recordings;
  }

  private static SSLContext tls(Path certificate) throws IOException, GeneralSecurityException {
    var keys = KeyStore.getInstance("PKCS12");
    if (Files.exists(certificate)) {
      try (InputStream file = Files.newInputStream(certificate)) {
        keys.load(file, PASSWORD.toCharArray());
      }
    } else {
      keys.load(null, null);
    }
    var managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    managers.init(keys, PASSWORD.toCharArray());
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(managers.getKeyManagers(), new TrustManager[] {new TrustAll()}, null);
    return context;
  }

  /// Trusts any certificate, because the attacker need not verify its target.
  private static final class TrustAll implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }

  /// Runs one attack on one connection, and returns a description of it.
  public String attack(RandomGenerator random) {
    URI target = targets.get(random.nextInt(targets.size()));
    int kind = random.nextInt(ATTACKS.size() + Math.min(recordings.size(), ATTACKS.size()));
    String name;
    byte[] bytes;
    if (kind < ATTACKS.size()) {
      Attack attack = ATTACKS.get(kind);
      name = attack.name();
      bytes = attack.bytes(random);
    } else {
      int number = random.nextInt(recordings.size());
      name = "recording " + number;
      bytes = recordings.get(number).altered(random);
    }
    try {
      send(connect(target, random), bytes, random);
    } catch (IOException rejected) {
      // The server may close the connection at any time.
      return name + " to " + target + ": " + rejected.getMessage();
    }
    return name + " to " + target;
  }

  private static void send(Socket socket, byte[] bytes, RandomGenerator random) throws IOException {
    boolean breaks = random.nextBoolean();
    Executor later =
        CompletableFuture.delayedExecutor(random.nextInt(MAX_OPEN_MILLIS), TimeUnit.MILLISECONDS);
    later.execute(() -> close(socket, breaks));
    int cut = random.nextInt(bytes.length + 1);
    socket.getOutputStream().write(bytes, 0, cut);
    socket.getOutputStream().flush();
    socket.getOutputStream().write(bytes, cut, bytes.length - cut);
    if (random.nextBoolean()) {
      socket.shutdownOutput();
    }
  }

  private static void close(Socket socket, boolean breaks) {
    try {
      if (breaks) {
        socket.setSoLinger(true, 0);
      }
      socket.close();
    } catch (IOException closed) {
      return;
    }
  }

  private Socket connect(URI target, RandomGenerator random) throws IOException {
    var socket = new Socket();
    socket.connect(new InetSocketAddress(target.getHost(), target.getPort()), CONNECT_MILLIS);
    if (!target.getScheme().equals("https") || random.nextInt(8) == 0) {
      return socket;
    }
    var secure =
        (SSLSocket)
            tls.getSocketFactory().createSocket(socket, target.getHost(), target.getPort(), true);
    if (random.nextInt(4) > 0) {
      SSLParameters parameters = secure.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      secure.setSSLParameters(parameters);
    }
    return secure;
  }

  /// Attacks for the given number of seconds. A bug in this client ends it with an error, so that a
  /// test cannot pass just because no attack was sent.
  static void main(String[] arguments) throws Exception {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.parseLong(arguments[0]));
    List<URI> targets = Stream.of(arguments).skip(2).map(URI::create).toList();
    var client = new HostileClient(Path.of(arguments[1]), targets);
    var attackers = new ArrayList<Future<?>>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < THREADS; i++) {
        var random = new SplittableRandom(i);
        attackers.add(
            threads.submit(() -> {
              while (System.nanoTime() < end) {
                System.out.println(client.attack(random));
              }
            }));
      }
    }
    for (Future<?> attacker : attackers) {
      attacker.get();
    }
  }
}
