package io.kvorum.localkube.programs;

import static io.kvorum.localkube.programs.KubernetesPrograms.HELM_VERSION;
import static io.kvorum.localkube.programs.KubernetesPrograms.VERSION;
import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.GZIPInputStream;

/// Gets the programs from the release sites of Kubernetes and Helm. Each file must match the
/// checksum that is published beside it.
///
/// @param architecture `amd64` or `arm64`
record ReleaseDownload(String kubernetesSite, String helmSite, String architecture)
    implements ProgramSource {

  /// How long a site may be silent.
  private static final int TIMEOUT_MILLIS = 30_000;

  private static final int SHA256_DIGITS = 64;
  private static final int TAR_BLOCK_BYTES = 512;

  @Override
  public void fetch(Path programs, Path scratch, Consumer<String> progress) throws IOException {
    String release =
        "%s/release/v%s/bin/linux/%s/".formatted(kubernetesSite, VERSION, architecture);
    List<String> names = KubernetesPrograms.REQUIRED;
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i);
      progress.accept(
          "downloading %s %s from %s (once, %d of %d)"
              .formatted(name, VERSION, kubernetesSite, i + 1, names.size()));
      makeExecutable(download(release + name, programs.resolve(name)));
    }
    progress.accept("downloading helm %s from %s (once)".formatted(HELM_VERSION, helmSite));
    try {
      fetchHelm(programs.resolve("helm"), scratch.resolve("helm.tar.gz"));
    } catch (IOException e) {
      progress.accept("going on without helm: " + e.getMessage());
    }
  }

  private void fetchHelm(Path program, Path archive) throws IOException {
    String url = "%s/helm-v%s-linux-%s.tar.gz".formatted(helmSite, HELM_VERSION, architecture);
    try (var tar = new GZIPInputStream(Files.newInputStream(download(url, archive)))) {
      makeExecutable(Files.write(program, entry(tar, "linux-" + architecture + "/helm")));
    }
  }

  private static Path download(String url, Path file) throws IOException {
    MessageDigest digest = sha256();
    String published;
    try (InputStream checksum = open(url + ".sha256");
        InputStream content = new DigestInputStream(open(url), digest)) {
      published = new String(checksum.readNBytes(SHA256_DIGITS), US_ASCII);
      Files.copy(content, file);
    } catch (IOException e) {
      throw new IOException(url + ": " + e, e);
    }
    if (!HexFormat.of().formatHex(digest.digest()).equals(published)) {
      throw new IOException(url + " was cut off or altered: it does not match its .sha256 file");
    }
    return file;
  }

  private static InputStream open(String url) throws IOException {
    URLConnection connection = URI.create(url).toURL().openConnection();
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    return connection.getInputStream();
  }

  /// The content of one file of a tar archive. A header starts with the name, and has the size in
  /// octal at offset 124.
  private static byte[] entry(InputStream tar, String name) throws IOException {
    byte[] header = new byte[TAR_BLOCK_BYTES];
    while (tar.readNBytes(header, 0, header.length) == header.length && header[0] != 0) {
      int size = Integer.parseInt(new String(header, 124, 12, US_ASCII).trim(), 8);
      if (new String(header, US_ASCII).startsWith(name + '\0')) {
        return tar.readNBytes(size);
      }
      tar.skipNBytes((long) Math.ceilDiv(size, TAR_BLOCK_BYTES) * TAR_BLOCK_BYTES);
    }
    throw new IOException("the archive has no " + name);
  }

  private static void makeExecutable(Path file) throws IOException {
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
