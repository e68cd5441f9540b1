package io.kvorum.node.datadir;

import io.kvorum.node.config.Url;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;

/// Computes the ids of a new cluster. Every member derives the same ids from the same flags, so no
/// coordination is needed.
public final class MemberIds {

  private MemberIds() {}

  /// The id of an initial member: the first 8 bytes of a hash of its sorted peer URLs and the
  /// token.
  public static long member(List<Url> peerUrls, String token) {
    MessageDigest sha1 = sha1();
    peerUrls.stream()
        .map(Url::text)
        .sorted()
        .forEach(text -> sha1.update(text.getBytes(StandardCharsets.UTF_8)));
    sha1.update(token.getBytes(StandardCharsets.UTF_8));
    return head(sha1);
  }

  /// The id of a cluster: the first 8 bytes of a hash of its initial member ids in unsigned order.
  static long cluster(List<Long> memberIds) {
    MessageDigest sha1 = sha1();
    memberIds.stream()
        .sorted(Long::compareUnsigned)
        .forEach(id -> sha1.update(ByteBuffer.allocate(Long.BYTES).putLong(id).array()));
    return head(sha1);
  }

  public static String text(long id) {
    return Long.toHexString(id);
  }

  private static long head(MessageDigest digest) {
    return ByteBuffer.wrap(digest.digest()).getLong();
  }

  private static MessageDigest sha1() {
    try {
      return MessageDigest.getInstance("SHA-1");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-1", e);
    }
  }
}
