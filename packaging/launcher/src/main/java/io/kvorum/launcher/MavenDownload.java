package io.kvorum.launcher;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/// Downloads Maven once, for machines that have none.
final class MavenDownload {

  static final String VERSION = "3.9.11";
  static final String CENTRAL =
      "https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/" + VERSION + "/";

  private MavenDownload() {}

  /// Installs Maven from the URL `source` below `parent`, unless it is there. Returns its `mvn`.
  static Path install(String source, Path parent) throws IOException, InterruptedException {
    String name = "apache-maven-" + VERSION;
    Path mvn = parent.resolve(name).resolve("bin/mvn");
    if (Files.isExecutable(mvn)) {
      return mvn;
    }
    System.err.println("kvorum: mvn is not on the PATH; downloading Maven " + VERSION);
    String url = source + name + "-bin.tar.gz";
    byte[] archive = download(url);
    String checksum = new String(download(url + ".sha512"), StandardCharsets.UTF_8).strip();
    if (!sha512(archive).equalsIgnoreCase(checksum)) {
      throw new LauncherException("checksum mismatch for " + url + "; nothing was installed");
    }
    Path scratch = Files.createTempDirectory(Files.createDirectories(parent), "download.");
    try {
      unpack(Files.write(scratch.resolve("maven.tar.gz"), archive), scratch);
      Files.move(scratch.resolve(name), parent.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      // A concurrent build may have installed it first.
      if (!Files.isExecutable(mvn)) {
        throw e;
      }
    } finally {
      FileTrees.delete(scratch);
    }
    return mvn;
  }

  private static byte[] download(String url) throws LauncherException {
    try (InputStream in = URI.create(url).toURL().openStream()) {
      return in.readAllBytes();
    } catch (IOException e) {
      throw new LauncherException("cannot download " + url + ": " + e, e);
    }
  }

  static String sha512(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-512").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-512", e);
    }
  }

  private static void unpack(Path archive, Path target) throws IOException, InterruptedException {
    var tar = new ProcessBuilder("tar", "-xzf", archive.toString(), "-C", target.toString());
    if (tar.inheritIO().start().waitFor() != 0) {
      throw new LauncherException("cannot unpack " + archive);
    }
  }
}
