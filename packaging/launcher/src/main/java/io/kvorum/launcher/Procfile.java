package io.kvorum.launcher;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A Procfile in which every entry starts one member.
record Procfile(Path file, List<Entry> entries) {

  private static final Pattern IGNORED = Pattern.compile("\\s*(#.*)?");
  private static final Pattern ENTRY = Pattern.compile("([\\w-]+):\\s*(.+)");
  private static final Pattern MEMBER = Pattern.compile("--name[= ]([^ ]+)");
  private static final Pattern ADDRESS =
      Pattern.compile("--advertise-client-urls[= ]http://([^ ,/]+)");

  /// One line of the form `name: command`.
  ///
  /// @param member the command's `--name`
  /// @param address the host and port of its first client URL
  record Entry(String name, String command, String member, String address) {}

  static Procfile read(Path file) throws IOException {
    if (!Files.isReadable(file)) {
      throw new LauncherException("cannot read " + file);
    }
    var entries = new ArrayList<Entry>();
    for (String line : Files.readAllLines(file)) {
      if (!IGNORED.matcher(line).matches()) {
        Entry entry = parse(file, line);
        if (entries.stream().anyMatch(other -> other.name().equals(entry.name()))) {
          throw new LauncherException(file + ": duplicate entry " + entry.name());
        }
        entries.add(entry);
      }
    }
    if (entries.isEmpty()) {
      throw new LauncherException(file + " has no entries");
    }
    return new Procfile(file, List.copyOf(entries));
  }

  private static Entry parse(Path file, String line) throws LauncherException {
    Matcher entry = ENTRY.matcher(line);
    if (!entry.matches()) {
      throw new LauncherException(file + ": expected 'name: command', found: " + line);
    }
    String name = entry.group(1);
    String command = entry.group(2);
    Matcher member = MEMBER.matcher(command);
    if (!member.find()) {
      throw new LauncherException(file + ": " + name + " has no --name");
    }
    Matcher address = ADDRESS.matcher(command);
    if (!address.find()) {
      throw new LauncherException(file + ": " + name + " has no --advertise-client-urls http://…");
    }
    return new Entry(name, command, member.group(1), address.group(1));
  }

  /// The entries with this entry name or member name; all of them for "".
  List<Entry> select(String name) throws LauncherException {
    List<Entry> selected =
        entries.stream()
            .filter(
                each -> name.isEmpty() || name.equals(each.name()) || name.equals(each.member()))
            .toList();
    if (selected.isEmpty()) {
      throw new LauncherException(
          file + " has no member " + name + "; it has " + String.join(" ", names()));
    }
    return selected;
  }

  List<String> names() {
    return entries.stream().map(Entry::name).toList();
  }
}
