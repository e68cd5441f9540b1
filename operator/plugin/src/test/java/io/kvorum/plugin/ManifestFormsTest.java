package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Manifests as Windows saves them.
final class ManifestFormsTest {

  private static final String TEXT = "# Zürich\r\nkind: StoreCluster\r\nmetadata: {name: demo}";

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE"})
  void byteOrderMark_tellsTheEncoding(String encoding) throws IOException {
    assertThat(read("\uFEFF" + TEXT, encoding)).map(Manifest::name).containsExactly("demo");
  }

  @Test
  void latin1_isNamedAsTheCause() {
    assertThatThrownBy(() -> read(TEXT, "ISO-8859-1")).hasMessageContaining("is not UTF-8");
  }

  private List<Manifest> read(String text, String encoding) throws IOException {
    Path file = Files.writeString(directory.resolve("a.yaml"), text, Charset.forName(encoding));
    return Manifest.read(file.toString());
  }
}
