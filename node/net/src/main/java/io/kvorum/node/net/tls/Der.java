package io.kvorum.node.net.tls;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Just enough DER to convert old key formats to the one that the JDK reads, and to write a
/// certificate.
final class Der {

  static final int BOOLEAN = 0x01;
  static final int INTEGER = 0x02;
  static final int BITS = 0x03;
  static final int OCTETS = 0x04;
  static final int OBJECT_ID = 0x06;
  static final int SHORT_DATE = 0x17;
  static final int LONG_DATE = 0x18;
  static final int SEQUENCE = 0x30;

  /// The context-specific tag 0.
  static final int TAGGED = 0xA0;

  /// The tags of subject alternative names.
  static final int HOST_NAME = 0x82;

  static final int ADDRESS_NAME = 0x87;

  /// The curve's name inside an EC key.
  static final int PARAMETERS = 0xA0;

  /// The public key beside the private one.
  static final int PUBLIC_KEY = 0xA1;

  private Der() {}

  /// One value with its tag.
  static final class Value {
    private final int tag;
    private final byte[] content;

    Value(int tag, byte[] content) {
      this.tag = tag;
      this.content = content;
    }

    int tag() {
      return tag;
    }

    byte[] content() {
      return content;
    }
  }

  static byte[] sequence(byte[]... parts) {
    var content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    return encode(SEQUENCE, content.toByteArray());
  }

  static byte[] encode(int tag, byte[] content) {
    var encoded = new ByteArrayOutputStream();
    encoded.write(tag);
    if (content.length < 0x80) {
      encoded.write(content.length);
    } else {
      int bytes = (Integer.SIZE - Integer.numberOfLeadingZeros(content.length) + 7) / 8;
      encoded.write(0x80 | bytes);
      for (int i = bytes - 1; i >= 0; i--) {
        encoded.write(content.length >>> (8 * i));
      }
    }
    encoded.writeBytes(content);
    return encoded.toByteArray();
  }

  /// Decodes consecutive values.
  ///
  /// @throws IllegalArgumentException if the bytes are not valid DER
  static List<Value> decode(byte[] bytes) {
    var values = new ArrayList<Value>();
    int at = 0;
    while (at < bytes.length) {
      int tag = bytes[at++] & 0xFF;
      require(at < bytes.length);
      int length = bytes[at++] & 0xFF;
      if (length >= 0x80) {
        int count = length & 0x7F;
        require(count <= 3 && at + count <= bytes.length);
        length = 0;
        for (int i = 0; i < count; i++) {
          length = length << 8 | (bytes[at++] & 0xFF);
        }
      }
      require(at + length <= bytes.length);
      values.add(new Value(tag, Arrays.copyOfRange(bytes, at, at + length)));
      at += length;
    }
    return values;
  }

  private static void require(boolean sound) {
    if (!sound) {
      throw new IllegalArgumentException("not DER");
    }
  }
}
