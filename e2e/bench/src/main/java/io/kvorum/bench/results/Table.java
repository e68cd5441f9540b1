package io.kvorum.bench.results;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Writes a Markdown table. Its columns are aligned, so that it also reads well in a terminal.
public final class Table {

  private record Column(boolean isText, List<String> cells) {

    /// The heading, the rule and the rows, all of one width.
    List<String> lines() {
      int width = cells.stream().mapToInt(String::length).reduce(1, Math::max);
      var lines = new ArrayList<String>();
      for (String cell : cells) {
        String padding = " ".repeat(width - cell.length());
        lines.add(" " + (isText ? cell + padding : padding + cell) + " ");
      }
      lines.add(1, "-".repeat(width + 1) + (isText ? "-" : ":"));
      return lines;
    }
  }

  private final List<Column> columns = new ArrayList<>();

  /// Adds columns that are aligned to the left.
  public Table left(String... headings) {
    return addColumns(true, headings);
  }

  /// Adds columns that are aligned to the right.
  public Table right(String... headings) {
    return addColumns(false, headings);
  }

  private Table addColumns(boolean isText, String... headings) {
    for (String heading : headings) {
      columns.add(new Column(isText, new ArrayList<>(List.of(heading))));
    }
    return this;
  }

  /// Adds a row, which must have a cell for each column.
  public void add(List<String> row) {
    for (int i = 0; i < columns.size(); i++) {
      columns.get(i).cells().add(row.get(i));
    }
  }

  /// The cell for a number, or `-` if it is not finite.
  public static String number(double value, int decimals) {
    String format = "%,." + decimals + "f";
    return Double.isFinite(value) ? String.format(Locale.ROOT, format, value) : "-";
  }

  public String text() {
    List<List<String>> all = columns.stream().map(Column::lines).toList();
    var text = new StringBuilder();
    for (int line = 0; line < all.getFirst().size(); line++) {
      for (List<String> column : all) {
        text.append('|').append(column.get(line));
      }
      text.append("|\n");
    }
    return text.toString();
  }
}
