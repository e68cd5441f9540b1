package io.kvorum.plugin;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.yaml.snakeyaml.reader.UnicodeReader;

/// Reads the text of a YAML file that the user names.
final class YamlInput {

  private YamlInput() {}

  /// `-` means standard input. Like kubectl and Helm, this reads the UTF-16 that PowerShell writes.
  static String text(String file) {
    try (InputStream in = file.equals("-") ? System.in : Files.newInputStream(Path.of(file))) {
      return new UnicodeReader(in).readAllAsString();
    } catch (NoSuchFileException e) {
      throw new PluginException("there is no file " + file, e);
    } catch (CharacterCodingException e) {
      throw new PluginException(
          file + " is not UTF-8; save it in that encoding, also its comments", e);
    } catch (IOException e) {
      throw new PluginException("cannot read %s: %s".formatted(file, e.getMessage()), e);
    }
  }
}
