package io.kvorum.node.net.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Reads a password from a file, a Secret or a line of input.
///
/// The line breaks at its end are no part of it. Blanks are, because an application may read the
/// same Secret.
public final class PasswordText {

  private PasswordText() {}

  /// The password in these bytes, which may be empty.
  ///
  /// @throws IllegalArgumentException if they are not the password that their author sees
  public static String of(byte[] saved) {
    int end = saved.length;
    while (end > 0 && (saved[end - 1] == '\n' || saved[end - 1] == '\r')) {
      end--;
    }
    String password;
    try {
      password = UTF_8.newDecoder().decode(ByteBuffer.wrap(saved, 0, end)).toString();
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException("the password is not UTF-8; save it in that encoding", e);
    }
    // etcdctl takes the mark for a part of the password, which nobody can type then.
    if (password.startsWith("\uFEFF")) {
      throw new IllegalArgumentException(
          "the password begins with a byte order mark; save it as UTF-8 without one");
    }
    return password;
  }

  /// The password in a file.
  ///
  /// @throws IllegalArgumentException as [#of] does, and if there is no password
  public static String read(Path file) throws IOException {
    String password = of(Files.readAllBytes(file));
    if (password.isEmpty()) {
      throw new IllegalArgumentException("the password is empty");
    }
    return password;
  }
}
