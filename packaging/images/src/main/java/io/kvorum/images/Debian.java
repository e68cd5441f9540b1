package io.kvorum.images;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.cloud.tools.jib.hash.Digests;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.tukaani.xz.XZInputStream;

/// Downloads the packages of one platform from a Debian mirror, including security updates.
///
/// It needs neither apt nor root, and does not trust the mirror. Debian signs `InRelease`, which
/// has the checksum of the index, which has the checksum of each package. No file is unpacked
/// before it has passed its check.
final class Debian {

  /// Debian 13, the first with Java 25. A new release also needs new keys in `debian-keys.asc`.
  private static final String RELEASE = "trixie";

  private static final int TIMEOUT_MILLIS = (int) Duration.ofMinutes(5).toMillis();

  /// Debian's own has 140 kB.
  private static final int MAX_RELEASE_BYTES = 4 << 20;

  /// Text of the form `Field: value` from the archive at a URL: its index, or one paragraph.
  private record Listing(String archive, String text) {
    String field(String name) {
      return find(text, "^" + name + ": (.*)$").orElse("");
    }

    List<Listing> paragraphsOf(String name) {
      var found = new ArrayList<Listing>();
      String head = "\nPackage: " + name + "\n";
      for (int at = text.indexOf(head); at >= 0; at = text.indexOf(head, at + 1)) {
        found.add(new Listing(archive, text.substring(at + 1, text.indexOf("\n\n", at) + 1)));
      }
      return found;
    }
  }

  private final String mirror;
  private final DebianKeys keys;
  private final Platform platform;
  private final Path downloads;
  private final Consumer<String> warnings;

  /// Loaded on first use.
  private List<Listing> indexes = List.of();

  /// Indexes and packages are cached in `downloads` for later runs.
  Debian(
      String mirror,
      DebianKeys keys,
      Platform platform,
      Path downloads,
      Consumer<String> warnings) {
    this.mirror = mirror.replaceFirst("/+$", "");
    this.keys = keys;
    this.platform = platform;
    this.downloads = downloads;
    this.warnings = warnings;
  }

  /// The newest version of a package.
  DebianPackage fetch(String name) throws IOException {
    if (indexes.isEmpty()) {
      indexes =
          List.of(
              index(mirror + "/debian/", RELEASE),
              index(mirror + "/debian-security/", RELEASE + "-security"));
    }
    Listing listing =
        indexes.stream()
            .flatMap(index -> index.paragraphsOf(name).stream())
            .max(Comparator.comparing(each -> each.field("Version"), DebianVersion::compare))
            .orElseThrow(
                () -> new ImageBuildException(mirror + " has no " + name + " for " + platform));
    Path file = downloads.resolve(name + "_" + platform + ".deb");
    download(listing.archive() + listing.field("Filename"), listing.field("SHA256"), file);
    return new DebianPackage(name, listing.text(), file);
  }

  private Listing index(String archive, String suite) throws IOException {
    String name = "main/binary-" + platform + "/Packages.xz";
    String checksum =
        find(release(archive, suite).text(), "^ (\\p{XDigit}{64}) +\\d+ " + name + "$")
            .orElseThrow(() -> rejected(archive + "dists/" + suite, "has no signed " + name));
    Path file = downloads.resolve(suite + "_" + platform + ".xz");
    download(archive + "dists/" + suite + "/" + name, checksum, file);
    try (var in = new XZInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
      return new Listing(archive, "\n" + new String(in.readAllBytes(), UTF_8) + "\n");
    }
  }

  private Listing release(String archive, String suite) throws IOException {
    String url = archive + "dists/" + suite + "/InRelease";
    String file;
    try (InputStream in = open(url)) {
      file = new String(in.readNBytes(MAX_RELEASE_BYTES), UTF_8);
    } catch (IOException | IllegalArgumentException e) {
      throw rejected(url, "cannot be fetched (" + e + ")");
    }
    String text = keys.signedText(file).orElseThrow(() -> rejected(url, "is not signed by Debian"));
    var release = new Listing(archive, text);
    // The same key signs other suites, such as the unstable one.
    if (!release.field("Codename").equals(suite)) {
      throw rejected(url, "belongs to " + release.field("Codename"));
    }
    // Debian allows a week. A mirror without internet access is often older, and still genuine.
    String until = release.field("Valid-Until").replace("UTC", "GMT");
    if (!until.isEmpty()
        && DateTimeFormatter.RFC_1123_DATE_TIME
            .parse(until, Instant::from)
            .isBefore(Instant.now())) {
      warnings.accept(url + " expired on " + until + ", so the images may lack security updates");
    }
    return release;
  }

  private static void download(String url, String checksum, Path file) throws IOException {
    if (!fits(file, checksum)) {
      try (InputStream in = open(url)) {
        Directories.write(file, in);
      } catch (IOException e) {
        throw rejected(url, "cannot be fetched (" + e + ")");
      }
      if (!fits(file, checksum)) {
        throw rejected(url, "does not have the checksum that Debian has signed");
      }
    }
  }

  private static boolean fits(Path file, String checksum) throws IOException {
    if (Files.notExists(file)) {
      return false;
    }
    try (InputStream in = Files.newInputStream(file)) {
      return Digests.computeDigest(in).getDigest().getHash().equals(checksum);
    }
  }

  private static InputStream open(String url) throws IOException {
    URLConnection connection = URI.create(url).toURL().openConnection();
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    return connection.getInputStream();
  }

  /// The first group of the first match.
  private static Optional<String> find(String text, String line) {
    return Pattern.compile(line, Pattern.MULTILINE)
        .matcher(text)
        .results()
        .findFirst()
        .map(match -> match.group(1));
  }

  private static ImageBuildException rejected(String url, String problem) {
    return new ImageBuildException(
        url + " " + problem + ". Try again, or choose another Debian mirror with --mirror URL");
  }
}
