package io.kvorum.node.cli.format;

import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// The `table` format. Long cells are wrapped between words.
record TableFormat(ConsoleOutput output) implements OutputFormat {

  /// The column width above which cells are wrapped.
  private static final int CELL_WIDTH_MAX = 30;

  @Override
  public void print(Printout result) throws ClientFailure, ConsoleOutput.Closed {
    if (!(result instanceof Printout.Tabular table)) {
      throw OutputFormat.unsupported("table");
    }
    output.text(render(TableRows.of(table)));
  }

  static String render(TableRows rows) {
    List<String> header =
        rows.header().stream().map(title -> title.toUpperCase(Locale.ROOT)).toList();
    var widths = new int[header.size()];
    for (int column = 0; column < widths.length; column++) {
      widths[column] = Math.min(CELL_WIDTH_MAX, WordWrap.width(header.get(column)));
    }
    var cells = new ArrayList<List<List<String>>>();
    for (List<String> row : rows.rows()) {
      cells.add(broken(row, widths));
    }
    for (int column = 0; column < widths.length; column++) {
      widths[column] = Math.max(widths[column], WordWrap.width(header.get(column)));
    }
    String rule = rule(widths);
    var table = new StringBuilder(rule).append('|');
    for (int column = 0; column < widths.length; column++) {
      table.append(' ').append(centred(header.get(column), widths[column])).append(" |");
    }
    table.append('\n').append(rule);
    for (List<List<String>> row : cells) {
      append(table, row, widths);
    }
    return table.append(rule).toString();
  }

  /// Wraps a row's cells at the current column widths, and increases `widths` where needed.
  private static List<List<String>> broken(List<String> row, int[] widths) {
    var lines = new ArrayList<List<String>>();
    for (int column = 0; column < widths.length; column++) {
      String cell = row.get(column);
      widths[column] = Math.max(widths[column], Math.min(CELL_WIDTH_MAX, WordWrap.width(cell)));
      List<String> broken = WordWrap.lines(cell, widths[column]);
      for (String line : broken) {
        widths[column] = Math.max(widths[column], WordWrap.width(line));
      }
      lines.add(broken);
    }
    return lines;
  }

  private static void append(StringBuilder table, List<List<String>> row, int[] widths) {
    int height = row.stream().mapToInt(List::size).max().orElse(0);
    for (int line = 0; line < height; line++) {
      table.append('|');
      for (int column = 0; column < widths.length; column++) {
        List<String> cell = row.get(column);
        String text = line < cell.size() ? cell.get(line) : "";
        table.append(' ').append(" ".repeat(Math.max(0, widths[column] - WordWrap.width(text))));
        table.append(text).append(" |");
      }
      table.append('\n');
    }
  }

  private static String rule(int[] widths) {
    var rule = new StringBuilder("+");
    for (int width : widths) {
      rule.append("-".repeat(width + 2)).append('+');
    }
    return rule.append('\n').toString();
  }

  private static String centred(String text, int width) {
    int gap = Math.max(0, width - WordWrap.width(text));
    return " ".repeat(gap / 2) + text + " ".repeat(gap - gap / 2);
  }
}
