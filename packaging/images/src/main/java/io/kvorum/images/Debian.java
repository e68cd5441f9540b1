package io.kvorum.images;

import com.google.cloud.tools.jib.hash.Digests;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.tukaani.xz.XZInputStream;

/// Downloads the packages of one platform from a Debian mirror, including security updates.
///
/// It needs neither apt nor root. The mirror is verified by its TLS certificate, as Maven Central
/// is, and each package by its checksum in the mirror's index.
final class Debian {

  /// Debian 13, the first with Java 25.
  private static final String RELEASE = "trixie";

  private static final int TIMEOUT_MILLIS = (int) Duration.ofMinutes(5).toMillis();

  /// A package's paragraph in the index of an archive.
  private record Listing(String archive, String paragraph) {
    String field(String name) {
      int start = ("\n" + paragraph).indexOf("\n" + name + ": ");
      return start < 0
          ? ""
          : paragraph.substring(start + name.length() + 2, paragraph.indexOf('\n', start));
    }
  }

  private final String mirror;
  private final Platform platform;
  private final Path downloads;

  /// The newest listing of each package. Loaded on first use.
  private final Map<String, Listing> listings = new HashMap<>();

  /// Packages are cached in `downloads` for later runs.
  Debian(String mirror, Platform platform, Path downloads) throws ImageBuildException {
    if (!mirror.matches("(https|file):.*")) {
      throw new ImageBuildException(
          "--mirror %s: packages could be modified in transit; use an https: or file: URL"
              .formatted(mirror));
    }
    this.mirror = mirror.replaceFirst("/+$", "");
    this.platform = platform;
    this.downloads = downloads;
  }

  DebianPackage fetch(String name) throws IOException {
    if (listings.isEmpty()) {
      readIndex(mirror + "/debian/", RELEASE);
      readIndex(mirror + "/debian-security/", RELEASE + "-security");
    }
    Listing listing = listings.get(name);
    if (listing == null) {
      throw new ImageBuildException(
          "%s has no package %s for %s".formatted(mirror, name, platform));
    }
    Path file = downloads.resolve(name + "_" + platform + ".deb");
    if (!fits(file, listing)) {
      String url = listing.archive() + listing.field("Filename");
      try (InputStream in = open(url)) {
        Folders.write(file, in);
      } catch (IOException e) {
        throw unreachable(url, e);
      }
      if (!fits(file, listing)) {
        throw new ImageBuildException(
            url + " does not have the checksum listed in the mirror's index");
      }
    }
    return new DebianPackage(name, listing.paragraph(), file);
  }

  private void readIndex(String archive, String suite) throws IOException {
    String url = archive + "dists/" + suite + "/main/binary-" + platform + "/Packages.xz";
    try (var lines =
        new BufferedReader(
            new InputStreamReader(new XZInputStream(open(url)), StandardCharsets.UTF_8))) {
      var paragraph = new StringBuilder();
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.isEmpty()) {
          add(new Listing(archive, paragraph.toString()));
          paragraph.setLength(0);
        } else {
          paragraph.append(line).append('\n');
        }
      }
      add(new Listing(archive, paragraph.toString()));
    } catch (IOException | IllegalArgumentException e) {
      throw unreachable(url, e);
    }
  }

  private void add(Listing listing) {
    listings.merge(
        listing.field("Package"),
        listing,
        (a, b) -> DebianVersion.compare(a.field("Version"), b.field("Version")) < 0 ? b : a);
  }

  private static boolean fits(Path file, Listing listing) throws IOException {
    if (Files.notExists(file)) {
      return false;
    }
    try (InputStream in = Files.newInputStream(file)) {
      return Digests.computeDigest(in).getDigest().getHash().equals(listing.field("SHA256"));
    }
  }

  private static InputStream open(String url) throws IOException {
    URLConnection connection = URI.create(url).toURL().openConnection();
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    return new BufferedInputStream(connection.getInputStream());
  }

  private static ImageBuildException unreachable(String url, Exception cause) {
    return new ImageBuildException(
        "cannot fetch %s (%s). Use --mirror URL to choose a Debian mirror that is reachable"
            .formatted(url, cause),
        cause);
  }
}
