package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.docs.Page;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.TextStyle;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Follows the guides as one story on one cluster, with the commands and edits of the pages
/// themselves. Meanwhile [GuidedApplication] checks that no guide undoes what another has set up.
///
/// `-Dguides=tls.md,users.md` follows only these between the first day and the disaster.
@Tag("kubernetes")
@Order(1) // It takes minutes: no run shall end with it alone.
final class GuidesIT {
  private static final List<String> FIRST_DAY =
      List.of("install.md", "production.md", "connect.md");
  private static final String DISASTER = "restore-cluster.md";
  private static final String END = "uninstall.md";

  /// A migration makes a cluster of its own.
  private static final List<String> MIGRATION = List.of("migration.md", "cut-over.md");

  /// All keys and values, but for the one that the test keeps writing.
  private static final String DATA =
      "kubectl kvorum ctl -- get --prefix / -w json | jq -r '.kvs[] | .key, .value | @base64d' | paste - - | grep -v ^"
          + GuidedApplication.KEY;

  @TempDir private Path directory;

  @Test
  void firstThird() throws IOException {
    follow(third(0));
  }

  @Test
  void secondThird() throws IOException {
    follow(third(1));
  }

  @Test
  void lastThird() throws IOException {
    follow(third(2));
  }

  @Test
  @Tag("nightly")
  void allGuides_inTheManualsOrder() throws IOException {
    follow(guides());
  }

  @RepeatedTest(2)
  @Tag("nightly")
  void allGuides_inADrawnOrder() throws IOException {
    var guides = new ArrayList<>(guides());
    Collections.shuffle(guides, new SplittableRandom());
    System.out.println("-Dguides=" + String.join(",", guides) + " replays this order");
    follow(guides);
  }

  @Test
  void migration() throws IOException {
    try (var kubernetes = LocalKubernetes.start(directory.resolve("state"), "--no-sample");
        var reader = new GuideReader(kubernetes, directory)) {
      reader.givenEtcd();
      for (String page : MIGRATION) {
        reader.follow(page);
      }
      reader.assertAllOutputWasShown();
    }
  }

  /// All guides together are too long for a slice of the gate.
  private static List<String> third(int index) throws IOException {
    List<String> all = guides();
    return all.subList(all.size() * index / 3, all.size() * (index + 1) / 3);
  }

  /// The other pages with commands, as the manual's navigation orders them.
  private static List<String> guides() throws IOException {
    String chosen = System.getProperty("guides");
    if (chosen != null) {
      return List.of(chosen.split(","));
    }
    return Pattern.compile("(?m) run/([\\w-]+\\.md)$")
        .matcher(Files.readString(ProjectRoot.find().resolve("mkdocs.yml")))
        .results()
        .map(found -> found.group(1))
        .filter(page -> !FIRST_DAY.contains(page) && !page.equals(DISASTER) && !page.equals(END))
        .filter(page -> !MIGRATION.contains(page))
        // The site includes some pages from elsewhere.
        .filter(page -> Files.exists(ProjectRoot.find().resolve("docs/run/" + page)))
        .filter(page -> !Page.read("docs/run/" + page).commands().isEmpty())
        .toList();
  }

  private void follow(List<String> guides) throws IOException {
    try (var kubernetes = LocalKubernetes.start(directory.resolve("state"), "--no-operator");
        var reader = new GuideReader(kubernetes, directory)) {
      String closed =
          LocalDate.now(ZoneOffset.UTC)
              .plusDays(3)
              .getDayOfWeek()
              .getDisplayName(TextStyle.SHORT, Locale.ENGLISH);
      reader.givenClientLibraries().givenAzure().givenGcs().replacing("Sat, Sun", closed);
      for (String page : FIRST_DAY) {
        reader.follow(page);
      }
      var application = new GuidedApplication(kubernetes);
      application.awaitAllIsWell("the first day");
      for (String page : guides) {
        reader.follow(page, application::after);
        application.awaitAllIsWell(page);
      }

      reader.given("kubectl kvorum ctl -- put /last/write 'before the disaster'");
      String data = reader.outputOf(DATA);
      reader.follow(DISASTER, application::after);
      application.awaitAllIsWell(DISASTER);
      assertThat(reader.outputOf(DATA)).contains("/last/write", "hello from Go").isEqualTo(data);

      reader.follow(END);
      reader.assertAllOutputWasShown();
    }
  }
}
