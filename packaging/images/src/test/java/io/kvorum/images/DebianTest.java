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
import java.util.ArrayList;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import org.apache.commons.compress.archivers.ar.ArArchiveEntry;
import org.apache.commons.compress.archivers.ar.ArArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.bouncycastle.bcpg.ArmoredOutputStream;
import org.bouncycastle.bcpg.HashAlgorithmTags;
import org.bouncycastle.bcpg.PublicKeyAlgorithmTags;
import org.bouncycastle.bcpg.PublicKeyPacket;
import org.bouncycastle.openpgp.PGPException;
import org.bouncycastle.openpgp.PGPKeyPair;
import org.bouncycastle.openpgp.PGPPublicKeyRing;
import org.bouncycastle.openpgp.PGPPublicKeyRingCollection;
import org.bouncycastle.openpgp.PGPSignature;
import org.bouncycastle.openpgp.PGPSignatureGenerator;
import org.bouncycastle.openpgp.operator.bc.BcPGPContentSignerBuilder;
import org.bouncycastle.openpgp.operator.bc.BcPGPKeyPairGeneratorProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tukaani.xz.LZMA2Options;
import org.tukaani.xz.XZOutputStream;

/// Packages from a mirror that is a directory.
final class DebianTest {

  private static final String SECURITY = "debian-security/dists/trixie-security/";
  private static final String INDEX = "main/binary-arm64/Packages.xz";

  private final List<String> warnings = new ArrayList<>();
  private final PGPKeyPair key = newKey();
  @TempDir private Path directory;

  DebianTest() throws PGPException {}

  @ParameterizedTest
  @CsvSource({
    "2.41-12+deb13u9, 2.41-12+deb13u10",
    "2.41-12, 2.41-12+deb13u1",
    "25.0.5+8-1~deb13u1, 25.0.5+8-1",
    "9.9-1, 1:1.3-1",
    "1.0-9, 1.0.1-1",
    "1.0a, 1.0+"
  })
  void newerVersion_isTaken_fromEitherArchive(String older, String newer) throws Exception {
    publish("debian", "trixie", older, "./version");
    publish("debian-security", "trixie-security", newer, "./version");
    assertThat(unpacked("first").resolve("version")).hasContent(newer);

    publish("debian", "trixie", newer, "./version");
    publish("debian-security", "trixie-security", older, "./version");
    assertThat(unpacked("second").resolve("version")).hasContent(newer);
  }

  @Test
  void alteredPackage_isRejected() throws Exception {
    publishBoth();
    Files.writeString(directory.resolve("debian-security/libc6.deb"), "forged");
    assertRejected("libc6.deb does not have the checksum");
  }

  @Test
  void alteredIndex_isRejected() throws Exception {
    publishBoth();
    String genuine = Files.readString(release());
    publish("debian-security", "trixie-security", "3", "./forged");
    Files.writeString(release(), genuine);
    assertRejected("Packages.xz does not have the checksum");
  }

  @Test
  void alteredRelease_isRejected() throws Exception {
    publishBoth();
    Files.writeString(release(), Files.readString(release()).replace("SHA256:\n ", "SHA256:\n 0"));
    assertRejected("InRelease is not signed by Debian");
  }

  @Test
  void signatureOfAnotherKey_isRejected() throws Exception {
    publishBoth();
    Files.writeString(release(), signed(releaseText(SECURITY, "trixie-security"), newKey()));
    assertRejected("InRelease is not signed by Debian");
  }

  @Test
  void textOutsideTheSignature_countsForNothing() throws Exception {
    publishBoth();
    String forged = releaseText(SECURITY, "trixie-security") + "\n";
    String genuine = signed("Codename: trixie-security", key);

    Files.writeString(release(), forged);
    assertRejected("is not signed by Debian");
    Files.writeString(release(), forged + genuine);
    assertRejected("is not signed by Debian");
    Files.writeString(release(), genuine + forged);
    assertRejected("has no signed " + INDEX);
  }

  @Test
  void releaseOfAnotherSuite_isRejected() throws Exception {
    publishBoth();
    Files.writeString(release(), signed(releaseText(SECURITY, "sid"), key));
    assertRejected("InRelease belongs to sid");
  }

  @Test
  void expiredRelease_isUsedWithAWarning() throws Exception {
    publishBoth();
    String until = "Valid-Until: Thu, 01 Jan 2026 00:00:00 UTC\n";
    Files.writeString(release(), signed(until + releaseText(SECURITY, "trixie-security"), key));

    assertThat(unpacked("root").resolve("version")).hasContent("2");
    assertThat(warnings).singleElement().asString().contains("may lack security updates");
  }

  /// The keys come from the package debian-archive-keyring.
  @Test
  void pinnedKeys_areThoseOfDebian13() throws IOException {
    assertThat(DebianKeys.pinned().keys())
        .map(ring -> HexFormat.of().withUpperCase().formatHex(ring.getPublicKey().getFingerprint()))
        .containsExactlyInAnyOrder(
            "04B54C3CDCA79751B16BC6B5225629DF75B188BD", "5E04A1E3223A19A20706E20F9904613D4CCE68C6");
  }

  @Test
  void entryThatLeavesTheDirectory_isRejected() throws Exception {
    publish("debian", "trixie", "1", "./version");
    publish("debian-security", "trixie-security", "2", "./../escaped");
    assertThatThrownBy(() -> unpacked("root")).hasMessageContaining("leads out");
    assertThat(directory.resolve("escaped")).doesNotExist();
  }

  @Test
  void mirrorThatIsNotThere_isNamedWithTheRemedy() {
    assertRejected("debian/dists/trixie/InRelease cannot be fetched");
  }

  private void assertRejected(String problem) {
    assertThatThrownBy(() -> unpacked("root")).hasMessageContainingAll(problem, "--mirror");
    assertThat(directory.resolve("root")).doesNotExist();
  }

  private Path unpacked(String name) throws IOException {
    Path root = directory.resolve(name);
    var ring = new PGPPublicKeyRing(List.of(key.getPublicKey()));
    var keys = new DebianKeys(new PGPPublicKeyRingCollection(List.of(ring)));
    new Debian(
            directory.toUri().toString(),
            keys,
            Platform.ARM64,
            directory.resolve("downloads"),
            warnings::add)
        .fetch("libc6")
        .unpack(root, _ -> true);
    return root;
  }

  private Path release() {
    return directory.resolve(SECURITY + "InRelease");
  }

  private void publishBoth() throws IOException, PGPException {
    publish("debian", "trixie", "1", "./version");
    publish("debian-security", "trixie-security", "2", "./version");
  }

  /// Publishes the only package of an archive. Its only file contains its version.
  private void publish(String archive, String suite, String version, String path)
      throws IOException, PGPException {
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
    String index =
        "Package: libc6\nVersion: %s\nFilename: libc6.deb\nSHA256: %s\n"
            .formatted(version, sha256(deb.toByteArray()));
    String dist = archive + "/dists/" + suite + "/";
    Directories.write(
        directory.resolve(dist + INDEX), new ByteArrayInputStream(xz(index.getBytes(UTF_8))));
    Files.writeString(directory.resolve(dist + "InRelease"), signed(releaseText(dist, suite), key));
    Files.write(directory.resolve(archive + "/libc6.deb"), deb.toByteArray());
  }

  private String releaseText(String dist, String codename) throws IOException {
    byte[] index = Files.readAllBytes(directory.resolve(dist + INDEX));
    return "Codename: %s\nSHA256:\n %s %d %s"
        .formatted(codename, sha256(index), index.length, INDEX);
  }

  private static String signed(String text, PGPKeyPair key) throws IOException, PGPException {
    var signer =
        new PGPSignatureGenerator(
            new BcPGPContentSignerBuilder(PublicKeyAlgorithmTags.Ed25519, HashAlgorithmTags.SHA256),
            key.getPublicKey());
    signer.init(PGPSignature.CANONICAL_TEXT_DOCUMENT, key.getPrivateKey());
    signer.update(text.getBytes(UTF_8));
    var signature = new ByteArrayOutputStream();
    try (var armor = new ArmoredOutputStream(signature)) {
      signer.generate().encode(armor);
    }
    return "-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\n%s\n%s"
        .formatted(text, signature.toString(UTF_8));
  }

  private static PGPKeyPair newKey() throws PGPException {
    return new BcPGPKeyPairGeneratorProvider()
        .get(PublicKeyPacket.VERSION_4, Date.from(Archive.FILE_TIME))
        .generateEd25519KeyPair();
  }

  private static String sha256(byte[] bytes) throws IOException {
    return Digests.computeDigest(new ByteArrayInputStream(bytes)).getDigest().getHash();
  }

  private static byte[] xz(byte[] plain) throws IOException {
    var packed = new ByteArrayOutputStream();
    try (var out = new XZOutputStream(packed, new LZMA2Options(0))) {
      out.write(plain);
    }
    return packed.toByteArray();
  }
}
