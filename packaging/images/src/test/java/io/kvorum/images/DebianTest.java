package io.kvorum.images;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.cloud.tools.jib.hash.Digests;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.compress.archivers.ar.ArArchiveEntry;
import org.apache.commons.compress.archivers.ar.ArArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tukaani.xz.LZMA2Options;
import org.tukaani.xz.XZOutputStream;

/// Packages from a mirror that is a folder.
final class DebianTest {

  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource({
    "2.41-12+deb13u9, 2.41-12+deb13u10",
    "2.41-12, 2.41-12+deb13u1",
    "25.0.5+8-1~deb13u1, 25.0.5+8-1",
    "9.9-1, 1:1.3-1",
    "1.0-9, 1.0.1-1",
    "1.0a, 1.0+"
  })
  void newerVersion_isTaken_fromEitherArchive(String older, String newer) throws IOException {
    publish("debian", "trixie", older, "./version");
    publish("debian-security", "trixie-security", newer, "./version");
    assertThat(unpacked("first").resolve("version")).hasContent(newer);

    publish("debian", "trixie", newer, "./version");
    publish("debian-security", "trixie-security", older, "./version");
    assertThat(unpacked("second").resolve("version")).hasContent(newer);
  }

  @Test
  void packageThatIsNotTheListedOne_isRefused() throws IOException {
    publish("debian", "trixie", "1", "./version");
    Files.writeString(publish("debian-security", "trixie-security", "2", "./version"), "forged");
    assertThatThrownBy(() -> unpacked("root")).hasMessageContaining("does not have the checksum");
  }

  @Test
  void entryThatLeavesTheFolder_isRefused() throws IOException {
    publish("debian", "trixie", "1", "./version");
    publish("debian-security", "trixie-security", "2", "./../escaped");
    assertThatThrownBy(() -> unpacked("root")).hasMessageContaining("leads out");
    assertThat(folder.resolve("escaped")).doesNotExist();
  }

  @Test
  void mirrorThatIsNotThere_isNamedWithTheRemedy() {
    assertThatThrownBy(() -> unpacked("root"))
        .hasMessageContainingAll("debian/dists/trixie/main/binary-arm64/Packages.xz", "--mirror");
  }

  @Test
  void mirrorWithoutTls_isRefused() {
    assertThatThrownBy(() -> new Debian("http://deb.debian.org", Platform.ARM64, folder))
        .hasMessageContaining("use an https:");
  }

  private Path unpacked(String name) throws IOException {
    Path root = folder.resolve(name);
    new Debian(folder.toUri().toString(), Platform.ARM64, folder.resolve("downloads"))
        .fetch("libc6")
        .unpack(root, _ -> true);
    return root;
  }

  /// Publishes the only package of an archive. Its only file contains its version.
  private Path publish(String archive, String suite, String version, String path)
      throws IOException {
    var data = new ByteArrayOutputStream();
    try (var tar = new TarArchiveOutputStream(data)) {
      var entry = new TarArchiveEntry(path);
      entry.setSize(version.length());
      tar.putArchiveEntry(entry);
      tar.write(version.getBytes(UTF_8));
      tar.closeArchiveEntry();
    }
    var deb = new ByteArrayOutputStream();
    try (var members = new ArArchiveOutputStream(deb)) {
      byte[] packed = xz(data.toByteArray());
      members.putArchiveEntry(new ArArchiveEntry("data.tar.xz", packed.length));
      members.write(packed);
      members.closeArchiveEntry();
    }
    String hash =
        Digests.computeDigest(new ByteArrayInputStream(deb.toByteArray())).getDigest().getHash();
    String index =
        "Package: libc6\nVersion: %s\nFilename: libc6.deb\nSHA256: %s\n".formatted(version, hash);
    Folders.write(
        folder.resolve(archive + "/dists/" + suite + "/main/binary-arm64/Packages.xz"),
        new ByteArrayInputStream(xz(index.getBytes(UTF_8))));
    return Files.write(folder.resolve(archive + "/libc6.deb"), deb.toByteArray());
  }

  private static byte[] xz(byte[] plain) throws IOException {
    var packed = new ByteArrayOutputStream();
    try (var out = new XZOutputStream(packed, new LZMA2Options(0))) {
      out.write(plain);
    }
    return packed.toByteArray();
  }
}
