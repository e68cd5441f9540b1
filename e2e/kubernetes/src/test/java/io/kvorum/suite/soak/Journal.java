package io.kvorum.suite.soak;

import static java.nio.file.StandardOpenOption.APPEND;

import com.google.common.base.Throwables;
import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.junit.jupiter.api.function.Executable;

/// The progress, samples and findings of a run. Each is written at once, so a run that is killed
/// leaves them too. Any thread may call it.
public final class Journal {
  private static final String PROGRESS = "progress.log";
  private static final String FINDINGS = "findings.txt";
  private static final String SAMPLES = "samples.csv";

  private final Path directory;
  private final Table<Gauge, String, List<Series.Sample>> samples = TreeBasedTable.create();
  private final Set<String> findings = new LinkedHashSet<>();
  private final long startNanos = System.nanoTime();

  /// Replaces the files of an earlier run in the directory.
  public Journal(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    Files.writeString(directory.resolve(PROGRESS), "");
    Files.writeString(directory.resolve(FINDINGS), "");
    Files.writeString(directory.resolve(SAMPLES), "minute,gauge,subject,value\n");
    plot();
  }

  /// The time since the journal began.
  public double minutes() {
    return (double) (System.nanoTime() - startNanos) / 60e9;
  }

  public synchronized void progress(String text) {
    String line = stamped(text);
    System.out.println(line);
    append(PROGRESS, line);
  }

  /// Records something that fails the run, unless it is known. Only `findings.txt` gets the lines
  /// after the first.
  public synchronized void finding(String text) {
    String firstLine = text.lines().findFirst().orElse("");
    if (findings.add(firstLine)) {
      progress("FINDING: " + firstLine);
      append(FINDINGS, stamped(text));
    }
  }

  /// Returns whether the act has succeeded. A failure becomes a finding.
  public boolean attempt(String what, Executable act) {
    try {
      act.execute();
      return true;
    } catch (Throwable e) {
      finding(what + " failed: " + Throwables.getStackTraceAsString(e));
      return false;
    }
  }

  public synchronized List<String> findings() {
    return List.copyOf(findings);
  }

  public synchronized void sample(Gauge gauge, String subject, double value) {
    double minute = minutes();
    samples
        .row(gauge)
        .computeIfAbsent(subject, _ -> new ArrayList<>())
        .add(new Series.Sample(minute, value));
    append(SAMPLES, String.format(Locale.ROOT, "%.2f,%s,%s,%.1f", minute, gauge, subject, value));
  }

  /// Says of each series that is not flat so far why it is not.
  public synchronized List<String> notFlat() {
    return series().stream().flatMap(each -> each.whyNotFlat(minutes()).stream()).toList();
  }

  /// Draws the samples so far.
  public synchronized void plot() {
    try {
      Files.writeString(
          directory.resolve("plots.svg"), Plots.svg(series(), Math.max(1, minutes())));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the plots into " + directory, e);
    }
  }

  private List<Series> series() {
    return samples.cellSet().stream()
        .map(cell -> new Series(cell.getRowKey(), cell.getColumnKey(), cell.getValue()))
        .toList();
  }

  private String stamped(String text) {
    return String.format(
        Locale.ROOT,
        "%s %5.1f min  %s",
        Instant.now().truncatedTo(ChronoUnit.SECONDS),
        minutes(),
        text);
  }

  private void append(String file, String line) {
    try {
      Files.writeString(directory.resolve(file), line + "\n", APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + directory.resolve(file), e);
    }
  }
}
