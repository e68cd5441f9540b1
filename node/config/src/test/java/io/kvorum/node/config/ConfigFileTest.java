package io.kvorum.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Forms of YAML that etcd reads. Tabs and encodings would not show in a golden file.
final class ConfigFileTest {
  private final List<ConfigNotice> notices = new ArrayList<>();

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "name:\ta",
        "name\t: a\t# remark",
        "---\t\nname: \t 'a'\t\n",
        "{\n\t\"name\":\t\"a\"\n\t}",
        "name: !!str\ta",
        "name: >-\t# remark\n  a",
        "x-a:\t&a\ta\nname:\t*a\t",
        "x-tls: &t {cert-file: a}\nname: a",
        "x-cert-file: &c a\nname: *c",
        ".ca: &c a\nname: *c",
        "tls-defaults:\n  ca: &c a\nname: *c",
        "x-a: &a b\nx-b: &a a\nname: *a",
        "x-a: &a {name: b}\n<<: *a\nname: a",
        "x-a: &a {name: a}\nname: b\n<<: *a",
        "x-a: &a {name: a}\nx-b: &b {name: b}\n<<: [*a, *b]",
        "---\nname: a\n---\n",
        "name: a\n...\n",
        "%YAML 1.1\n---\nname: a",
        "\uFEFFname: a\r\n",
        "name: !own a",
        "x-a: !Ref {a: b}\nname: a",
        "name: !!binary YQ==",
        "name: a\ndata-dir: !!null",
        "? name\n: a",
        "name: \"a\"# remark",
        "name: [a, ~]"
      })
  void form_isReadInSilence(String text) throws IOException {
    assertThat(read(text, StandardCharsets.UTF_8)).isEqualTo(Map.of("name", "a"));
    assertThat(notices).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "name: a\n---\nname: b",
        "name: a\n---\n[}: \"",
        "name: a\n...\nb: [",
        "{name: a}\n{name: b}"
      })
  void secondDocument_isIgnoredWithAWarning(String text) throws IOException {
    assertThat(read(text, StandardCharsets.UTF_8)).isEqualTo(Map.of("name", "a"));
    assertThat(notices).singleElement().asString().contains("only the first document");
  }

  @Test
  void text_staysAsItIs() throws IOException {
    assertThat(
            read(
                "name:\t\"a\tb\\'c\"\ndata-dir: 'null'\nwal-dir:\ta\tb\\'",
                StandardCharsets.UTF_16))
        .isEqualTo(Map.of("name", "a\tb'c", "data-dir", "null", "wal-dir", "a\tb\\'"));
  }

  @Test
  void numbers_haveGosForms() throws IOException {
    assertThat(
            read(
                "max-txn-ops: 0o17\nmax-wals: 8.0e+1\nmax-snapshots: 0b11", StandardCharsets.UTF_8))
        .isEqualTo(Map.of("max-txn-ops", "15", "max-wals", "80", "max-snapshots", "3"));
  }

  @Test
  void anchor_servesBothPorts_andAnyNumberOfAliases() throws IOException {
    String text =
        "x-tls: &t {auto-tls: true, allowed-cn: [m]}\nx-many: [%s]\n".formatted("*t,".repeat(60))
            + "client-transport-security: *t\npeer-transport-security:\n  <<: *t\n  auto-tls: false";
    assertThat(read(text, StandardCharsets.UTF_8))
        .isEqualTo(
            Map.of("auto-tls", "true", "peer-auto-tls", "false", "peer-cert-allowed-cn", "m"));
    assertThat(notices).singleElement().asString().contains("allowed-cn");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "socket-options:\n\treuse-port: true",
        "socket-options: &a {b: *a}",
        "<<: a",
        "client-transport-securty: &t {auto-tls: true}\npeer-transport-security: *t",
        "x-tls: &t {client-cert-auht: true}\nclient-transport-security: *t"
      })
  void mistake_endsTheStart(String text) {
    assertThatThrownBy(() -> read(text, StandardCharsets.UTF_8)).isInstanceOf(StartFailure.class);
  }

  /// etcd rejects such a file too.
  @Test
  void latin1Comment_isNamedAsTheCause() {
    assertThatThrownBy(() -> read("# Zürich\nname: a", StandardCharsets.ISO_8859_1))
        .hasMessageContaining("not UTF-8");
  }

  private Map<String, String> read(String text, Charset charset) throws IOException {
    Path file = Files.writeString(directory.resolve("node.yaml"), text, charset);
    var values = new TreeMap<String, String>();
    ConfigFile.read(file.toString(), notices::add, ConfigFileTest::asWithTls)
        .forEach((flag, value) -> values.put(flag, value.text()));
    return values;
  }

  private static void asWithTls(String doubt) {
    throw StartFailure.configuration(doubt);
  }
}
