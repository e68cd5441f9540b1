package io.kvorum.node.net.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/// The certificate revocation lists of a file: one in DER, or any number in PEM.
///
/// @param lists empty if the file was unreadable; then all certificates are rejected, as in etcd
/// @param failure why it was unreadable
public record Revocations(String file, List<X509CRL> lists, String failure) implements Trust.Rule {

  private static final String PEM_TYPE = "X509 CRL";

  public static Revocations read(String file) {
    try {
      var lists = new ArrayList<X509CRL>();
      for (byte[] encoded : encodedLists(Pem.read(Path.of(file)))) {
        var in = new ByteArrayInputStream(encoded);
        lists.add((X509CRL) CertificateFactory.getInstance("X.509").generateCRL(in));
      }
      return new Revocations(file, List.copyOf(lists), "");
    } catch (NoSuchFileException _) {
      return new Revocations(file, List.of(), "no such file");
    } catch (IOException | GeneralSecurityException e) {
      return new Revocations(file, List.of(), String.valueOf(e.getMessage()));
    }
  }

  private static List<byte[]> encodedLists(String text) throws CRLException {
    PemBlocks found = PemBlocks.of(text);
    if (found.blocks().isEmpty() && found.skipped().isEmpty()) {
      return List.of(text.getBytes(StandardCharsets.ISO_8859_1));
    }
    for (PemBlocks.Skipped skipped : found.skipped()) {
      // To skip a damaged list would admit the certificates that it revokes.
      if (skipped.flaw() != PemBlocks.Flaw.DISABLED) {
        throw new CRLException("the block in line " + skipped.line() + " is damaged");
      }
    }
    List<byte[]> lists =
        found.blocks().stream()
            .filter(block -> block.type().equals(PEM_TYPE))
            .map(PemBlocks.Block::bytes)
            .toList();
    if (lists.isEmpty()) {
      throw new CRLException("it " + found.lacks("list", PEM_TYPE));
    }
    return lists;
  }

  public boolean isReadable() {
    return !lists.isEmpty();
  }

  @Override
  public void check(X509Certificate[] chain) throws CertificateException {
    if (!isReadable()) {
      throw new CertificateException("cannot read the revocation list " + file + ": " + failure);
    }
    for (X509Certificate certificate : chain) {
      for (X509CRL list : lists) {
        if (list.getRevokedCertificate(certificate.getSerialNumber()) != null) {
          throw new CertificateException(
              "certificate " + certificate.getSerialNumber().toString(16) + " is revoked");
        }
      }
    }
  }
}
