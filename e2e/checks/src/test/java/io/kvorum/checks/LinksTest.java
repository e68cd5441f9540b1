package io.kvorum.checks;

import static io.kvorum.checks.MavenModule.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Checks the Markdown pages: links resolve, the README leads to every page, and the pages for
/// developers name classes that exist.
@Tag("source")
final class LinksTest {

  private static final Path ROOT = ProjectRoot.find().normalize();
  private static final Path README = ROOT.resolve("README.md");
  private static final Set<String> NOT_SOURCES =
      Set.of("target", ".git", ".kvorum", "node_modules");
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
  private static final Pattern CODE_SPAN = Pattern.compile("`[^`\n]*`");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");

  /// The start of an absolute link to a file of this repository.
  private static final String REPOSITORY = "](https://github.com/kvorum/kvorum/blob/main/";

  /// The file and the anchor of a link without a scheme.
  private static final Pattern LINK = Pattern.compile("]\\((?![a-z]+:)([^)#\\s]*)#?([^)\\s]*)\\)");

  /// The name of a class, alone or with a member, as in `Log.sync`.
  private static final Pattern CITATION = Pattern.compile("`([A-Z]\\d?[a-z]\\w*)(?:\\.(\\w+))?`");

  private record Link(Path target, String anchor) {}

  @Test
  void everyLink_resolves() throws IOException {
    var broken = new ArrayList<String>();
    for (Path page : pages()) {
      for (Link link : links(page)) {
        if (!resolves(link)) {
          broken.add(ROOT.relativize(page) + ": " + link);
        }
      }
    }
    assertThat(links(README)).isNotEmpty();
    assertThat(broken).isEmpty();
  }

  /// Artifact Hub and `helm show readme` show these pages without the repository.
  @Test
  void charts_haveNoRelativeLinks() throws IOException {
    assertThat(pagesBelow("manifests/charts"))
        .isNotEmpty()
        .noneMatch(page -> LINK.matcher(prose(page)).find());
  }

  @Test
  void everyPage_isReachableFromTheReadme() throws IOException {
    var unreached = new TreeSet<>(pages());
    var next = new ArrayDeque<>(List.of(README));
    while (!next.isEmpty()) {
      Path page = next.removeFirst();
      if (unreached.remove(page)) {
        links(page).forEach(link -> next.add(link.target()));
      }
    }
    assertThat(unreached).isEmpty();
  }

  @Test
  void everyDecision_isInTheIndex() throws IOException {
    Path index = ROOT.resolve("docs/decisions/README.md");
    var unlisted = new TreeSet<>(pagesBelow("docs/decisions"));
    unlisted.remove(index);
    links(index).forEach(link -> unlisted.remove(link.target()));
    assertThat(unlisted).isEmpty();
  }

  @Test
  void everyModule_isInTheArchitecture() {
    String page = read(ROOT.resolve("docs/develop/architecture.md"));
    for (MavenModule module : MavenModule.all()) {
      assertThat(page).contains("| `" + module.name() + "` |");
    }
  }

  @Test
  void everyClassCitedForDevelopers_exists() throws IOException {
    List<Path> sources =
        MavenModule.all().stream().flatMap(module -> module.sources().stream()).toList();
    var pages = new ArrayList<>(pagesBelow("docs/develop"));
    pages.addAll(pagesBelow("docs/design"));
    pages.add(ROOT.resolve("CONTRIBUTING.md"));
    var missing = new ArrayList<String>();
    int citations = 0;
    for (Path page : pages) {
      for (MatchResult cited : CITATION.matcher(prose(page)).results().toList()) {
        citations++;
        if (sources.stream().noneMatch(source -> declares(source, cited))) {
          missing.add(ROOT.relativize(page) + ": " + cited.group());
        }
      }
    }
    assertThat(citations).isPositive();
    assertThat(missing).isEmpty();
  }

  /// Whether the file is the cited class, and has the cited method, constant or nested type.
  private static boolean declares(Path source, MatchResult cited) {
    String member = cited.group(2);
    return source.endsWith(cited.group(1) + ".java")
        && (member == null || Pattern.compile(" " + member + "[ (]").matcher(read(source)).find());
  }

  private static boolean resolves(Link link) {
    return Files.exists(link.target())
        && (link.anchor().isEmpty() || anchors(link.target()).contains(link.anchor()));
  }

  private static List<Link> links(Path page) {
    var links = new ArrayList<Link>();
    String toRoot = "](" + "../".repeat(ROOT.relativize(page).getNameCount() - 1);
    String text = CODE_SPAN.matcher(prose(page)).replaceAll("").replace(REPOSITORY, toRoot);
    for (MatchResult link : LINK.matcher(text).results().toList()) {
      Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
      links.add(new Link(target.normalize(), link.group(2)));
    }
    return links;
  }

  private static List<Path> pagesBelow(String directory) throws IOException {
    return pages().stream().filter(page -> page.startsWith(ROOT.resolve(directory))).toList();
  }

  private static String prose(Path page) {
    return CODE_BLOCK.matcher(read(page)).replaceAll("");
  }

  /// As GitHub makes them from headings.
  private static List<String> anchors(Path page) {
    return HEADING
        .matcher(prose(page))
        .results()
        .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
        .map(title -> title.replaceAll("[^\\p{L}\\p{N} _-]", "").replace(' ', '-'))
        .toList();
  }

  /// It stays out of build directories, where files come and go while tests run.
  private static List<Path> pages() throws IOException {
    var pages = new ArrayList<Path>();
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            return NOT_SOURCES.contains(ROOT.relativize(directory).getFileName().toString())
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (file.toString().endsWith(".md")) {
              pages.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return pages;
  }
}
