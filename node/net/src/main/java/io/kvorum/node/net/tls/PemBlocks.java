package io.kvorum.node.net.tls;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/// The blocks of a PEM text, found by the rules of Go's `encoding/pem`, as in etcd.
///
/// A block counts only if its markers stand at the start of their lines, and its body is base64. So
/// a block that is commented out or indented does not count.
///
/// @param skipped the blocks that do not count
record PemBlocks(List<Block> blocks, List<Skipped> skipped) {

  /// @param type the words after `BEGIN`
  /// @param encrypted whether a header line says so
  @SuppressWarnings("ArrayRecordComponent") // Blocks are never compared.
  record Block(String type, boolean encrypted, byte[] bytes) {}

  /// @param line the number of its first line
  record Skipped(int line, Flaw flaw) {}

  enum Flaw {
    DISABLED("is commented out or indented"),
    MALFORMED("does not have -----BEGIN and a matching -----END on lines of their own"),
    BARE_CR("has lines that end with CR alone; save the file with LF or CRLF"),
    NOT_BASE64("is not base64");

    private final String text;

    Flaw(String text) {
      this.text = text;
    }
  }

  private static final String BEGIN = "-----BEGIN ";
  private static final String END = "-----END ";
  private static final String DASHES = "-----";

  /// A byte order mark, in a text that was decoded as UTF-8 or as Latin-1.
  private static final String MARK = "(?:\uFEFF|\u00EF\u00BB\u00BF)";

  /// Go silently drops the blocks at two places where nobody means that: after a byte order mark,
  /// and where `cat` has joined a file without a final newline to the next. Both are read here.
  private static final Pattern LINE_END =
      Pattern.compile("\n%1$s?|(?<=[A-Z]-----)%1$s?(?=-----BEGIN )".formatted(MARK));

  static PemBlocks of(String text) {
    var found = new PemBlocks(new ArrayList<>(), new ArrayList<>());
    // The added line makes the first one like all others, and an index the number of its line.
    List<String> lines = LINE_END.splitAsStream("\n" + text).map(String::stripTrailing).toList();
    for (int at = 0; at < lines.size(); at++) {
      if (lines.get(at).contains(BEGIN)) {
        found.add(lines, at);
      }
    }
    return found;
  }

  private void add(List<String> lines, int begin) {
    String first = lines.get(begin);
    if (first.contains("\r")) {
      skipped.add(new Skipped(begin, Flaw.BARE_CR));
      return;
    }
    if (!first.startsWith(BEGIN)) {
      skipped.add(new Skipped(begin, Flaw.DISABLED));
      return;
    }
    int end = begin + 1;
    while (end < lines.size()
        && !lines.get(end).startsWith(END)
        && !lines.get(end).contains(BEGIN)) {
      end++;
    }
    String label = first.substring(BEGIN.length());
    if (end == lines.size() || !label.endsWith(DASHES) || !lines.get(end).equals(END + label)) {
      skipped.add(new Skipped(begin, Flaw.MALFORMED));
      return;
    }
    try {
      String type = label.substring(0, label.length() - DASHES.length());
      blocks.add(block(type, lines.subList(begin + 1, end)));
    } catch (IllegalArgumentException _) {
      skipped.add(new Skipped(begin, Flaw.NOT_BASE64));
    }
  }

  /// Header lines such as `Comment: text` may stand before the body.
  private static Block block(String type, List<String> lines) {
    List<String> headers = lines.stream().takeWhile(line -> line.contains(":")).toList();
    String body = String.join("", lines.subList(headers.size(), lines.size()));
    return new Block(
        type,
        headers.contains("Proc-Type: 4,ENCRYPTED"),
        Base64.getDecoder().decode(body.replaceAll("[ \t\r]", "")));
  }

  /// Says that the text has no `what`, and why, if a block was skipped.
  String lacks(String what, String type) {
    return skipped.isEmpty()
        ? "holds no %s (expected %s%s%s)".formatted(what, BEGIN, type, DASHES)
        : "holds no %s: the block in line %d %s"
            .formatted(what, skipped.getFirst().line(), skipped.getFirst().flaw().text);
  }
}
