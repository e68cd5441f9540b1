package io.kvorum.node.ctl.v3;

import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.flags.QuotedString;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.proto.etcd.Compare;
import org.jspecify.annotations.Nullable;

/// Parses a comparison of `txn`, such as `mod("key") > "0"`.
final class CompareParser {

  private CompareParser() {}

  static Compare parse(String line) throws ClientFailure {
    String shown = FlagValues.bytes(line).toStringUtf8();
    int open = line.indexOf('(');
    if (open < 0) {
      throw ClientFailure.invalidInput("malformed comparison: " + shown);
    }
    QuotedString key = QuotedString.read(line, skipBlanks(line, open + 1));
    if (key == null || !line.startsWith(")", key.end()) || !isBlank(line, key.end() + 1)) {
      throw malformed(line, open, key, "");
    }
    int from = skipBlanks(line, key.end() + 1);
    int to = from;
    while (to < line.length() && !isBlank(line, to)) {
      to++;
    }
    String operator = line.substring(from, to);
    QuotedString value = QuotedString.read(line, skipBlanks(line, to));
    if (value == null) {
      throw malformed(line, open, key, operator);
    }
    var compare = Compare.newBuilder().setKey(FlagValues.bytes(key.text()));
    compare.setResult(result(operator, shown));
    setTarget(compare, line.substring(0, open), value.text(), shown);
    return compare.build();
  }

  private static int skipBlanks(String line, int at) {
    int next = at;
    while (isBlank(line, next)) {
      next++;
    }
    return next;
  }

  private static boolean isBlank(String line, int at) {
    return line.startsWith(" ", at) || line.startsWith("\t", at);
  }

  private static ClientFailure malformed(
      String line, int open, @Nullable QuotedString key, String operator) {
    return ClientFailure.invalidInput(
        "malformed comparison: %s; got %s(%s) %s \"\""
            .formatted(
                FlagValues.bytes(line).toStringUtf8(),
                FlagValues.bytes(line.substring(0, open)).toStringUtf8(),
                GoText.quote(FlagValues.bytes(key == null ? "" : key.text())),
                FlagValues.bytes(operator).toStringUtf8()));
  }

  private static Compare.CompareResult result(String operator, String shown) throws ClientFailure {
    return switch (operator) {
      case "=" -> Compare.CompareResult.EQUAL;
      case "!=" -> Compare.CompareResult.NOT_EQUAL;
      case ">" -> Compare.CompareResult.GREATER;
      case "<" -> Compare.CompareResult.LESS;
      default ->
          throw ClientFailure.invalidInput(
              "malformed comparison: " + shown + " (unknown operator " + operator + ")");
    };
  }

  private static void setTarget(Compare.Builder compare, String target, String value, String shown)
      throws ClientFailure {
    switch (target) {
      case "ver", "version" ->
          compare.setTarget(Compare.CompareTarget.VERSION).setVersion(number(value, 10, shown));
      case "c", "create" ->
          compare
              .setTarget(Compare.CompareTarget.CREATE)
              .setCreateRevision(number(value, 10, shown));
      case "m", "mod" ->
          compare.setTarget(Compare.CompareTarget.MOD).setModRevision(number(value, 10, shown));
      case "val", "value" ->
          compare.setTarget(Compare.CompareTarget.VALUE).setValue(FlagValues.bytes(value));
      case "lease" ->
          compare.setTarget(Compare.CompareTarget.LEASE).setLease(number(value, 16, shown));
      default ->
          throw ClientFailure.invalidInput(
              "malformed comparison: " + shown + " (unknown target " + target + ")");
    }
  }

  private static long number(String value, int radix, String shown) throws ClientFailure {
    return GoText.integer(
        value, radix, _ -> ClientFailure.invalidInput("invalid txn compare request: " + shown));
  }
}
