package io.kvorum.images;

import com.google.cloud.tools.jib.api.ImageReference;
import com.google.cloud.tools.jib.api.InvalidImageReferenceException;
import io.kvorum.images.ProgramFiles.Training;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/// The command: its options, and the order of the steps.
@CommandLine.Command(
    name = "./kvorum images",
    sortOptions = false,
    abbreviateSynopsis = true,
    usageHelpWidth = 110,
    description = {
      "",
      "Builds the container images of the member (store) and the operator as OCI archives named"
          + " IMAGE-PLATFORM.tar. Needs no container engine, registry or root privileges."
          + " See docs/run/images.md.",
      ""
    })
public final class Main implements Callable<Integer> {

  @Option(
      names = "--image",
      split = ",",
      paramLabel = "NAME",
      description = "store, operator, or both (default: both)")
  private Set<Image> images = EnumSet.allOf(Image.class);

  @Option(
      names = "--platform",
      split = ",",
      paramLabel = "NAME",
      description =
          "amd64, arm64, or both (default: both). Only this machine's platform gets AOT caches."
              + " The other platform needs a one-time download of 370 MB")
  private Set<Platform> platforms = EnumSet.allOf(Platform.class);

  @Option(
      names = "--training",
      paramLabel = "LENGTH",
      description =
          "training run for the AOT caches: none, short or long (default: long). A long run"
              + " takes a minute more, and members reach full speed sooner")
  private Training training = Training.LONG;

  @Option(
      names = "--base",
      paramLabel = "IMAGE",
      description = "base image with glibc and libstdc++, instead of Debian's packages")
  private @Nullable ImageReference base;

  @Option(
      names = "--mirror",
      paramLabel = "URL",
      description = "Debian mirror with debian/ and debian-security/ (default: ${DEFAULT-VALUE})")
  private String mirror = "https://deb.debian.org";

  @Option(
      names = "--output",
      paramLabel = "DIR",
      description = "directory for the archives (default: target/images)")
  private Path output;

  @Option(
      names = "--push",
      paramLabel = "REGISTRY/PREFIX",
      description =
          "also push the images as REGISTRY/PREFIX/IMAGE:VERSION, with all platforms under one tag."
              + " Uses the credentials of `docker login`")
  private @Nullable String prefix;

  @Option(
      names = "--no-build",
      description = "use the existing archives, for example those built on several machines")
  private boolean noBuild;

  @Option(
      names = "--insecure",
      description = "allow a registry with plain HTTP or an untrusted certificate")
  private boolean insecure;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "show this help")
  boolean help;

  private final Path project;
  private final String version;

  private Main(Path project, String version) {
    this.project = project;
    this.version = version;
    this.output = project.resolve("target/images");
  }

  public static void main(String[] arguments) {
    Path project = Path.of(System.getProperty("kvorum.root", "")).toAbsolutePath();
    String version = Objects.requireNonNull(Main.class.getPackage().getImplementationVersion());
    System.exit(commandLine(project, version).execute(arguments));
  }

  static CommandLine commandLine(Path project, String version) {
    return new CommandLine(new Main(project, version))
        .registerConverter(ImageReference.class, Main::reference)
        .setParameterExceptionHandler((wrong, _) -> {
          String hint = "; see ./kvorum images --help";
          wrong.getCommandLine().getErr().println("kvorum: " + wrong.getMessage() + hint);
          return 2;
        })
        .setExecutionExceptionHandler((failure, line, _) -> {
          if (!(failure instanceof IOException)) {
            throw failure;
          }
          Object words = failure instanceof ImageBuildException ? failure.getMessage() : failure;
          line.getErr().println("kvorum: " + words);
          return 1;
        });
  }

  private static ImageReference reference(String name) {
    try {
      return ImageReference.parse(name);
    } catch (InvalidImageReferenceException _) {
      throw new TypeConversionException("'" + name + "' is not a valid image name");
    }
  }

  @Override
  public Integer call() throws IOException {
    if (prefix != null) {
      // Validate the target first, so that a mistake is reported before the build.
      ImageReference _ = target(prefix, Image.STORE);
    }
    output = Files.createDirectories(output).toRealPath();
    Path scratch = Files.createTempDirectory(output, "scratch");
    try {
      if (!noBuild) {
        for (Platform platform : platforms) {
          build(platform, scratch.resolve(platform.toString()));
        }
      }
      printSizes();
      if (prefix != null) {
        push(prefix, scratch);
      }
    } finally {
      Directories.delete(scratch);
    }
    return 0;
  }

  private void build(Platform platform, Path scratch) throws IOException {
    var debian =
        new Debian(
            mirror, DebianKeys.pinned(), platform, project.resolve("target/debian"), Main::tell);
    var programs = new ProgramFiles(project, project.resolve("target/dist/current").toRealPath());
    Path shared = scratch.resolve("shared");
    tell(platform + ": linking the Java runtime");
    JavaRuntime.add(debian, platform, shared, scratch.resolve("jdk"));
    if (base == null) {
      tell(platform + ": adding system libraries from Debian");
      SystemFiles.add(debian, platform, shared);
    }
    Training possible = platform.isThisMachine() ? training : Training.NONE;
    for (Image image : images) {
      Archive archive = archive(image, platform);
      tell(
          platform
              + ": building "
              + image
              + (possible == Training.NONE ? "" : ", with AOT caches"));
      Files.deleteIfExists(archive.file());
      Directories.delete(archive.root());
      Directories.copy(shared, archive.root());
      programs.add(image, platform, archive.root());
      if (base == null && platform.isThisMachine()) {
        SystemFiles.checkLibraries(platform, archive.root());
      }
      programs.finish(image, possible, archive.root()).forEach(System.err::println);
      archive.write(base, insecure, scratch.resolve("layers"));
    }
  }

  private void printSizes() throws IOException {
    var rows = new ArrayList<String>();
    String format = "%-32s %-9s %-11s %s";
    rows.add(format.formatted("IMAGE", "PLATFORM", "COMPRESSED", "ARCHIVE"));
    for (Image image : images) {
      for (Platform platform : platforms) {
        Archive archive = archive(image, platform);
        Path file = archive.file();
        if (Files.notExists(file)) {
          throw new ImageBuildException(
              file + " does not exist. Build it, or exclude it with --platform");
        }
        Path here = Path.of("").toAbsolutePath();
        Path shown = file.startsWith(here) ? here.relativize(file) : file;
        String size = Math.round(Files.size(file) / 1e6) + " MB";
        rows.add(format.formatted(archive.name(), platform, size, shown));
      }
    }
    rows.forEach(System.out::println);
  }

  private void push(String prefix, Path scratch) throws IOException {
    for (Image image : images) {
      ImageReference target = target(prefix, image);
      tell("pushing " + target);
      List<Archive> archives = platforms.stream().map(each -> archive(image, each)).toList();
      System.out.println(target + "@" + Registry.push(archives, target, insecure, scratch));
    }
  }

  private ImageReference target(String prefix, Image image) throws ImageBuildException {
    try {
      return ImageReference.parse(prefix.replaceFirst("/$", "") + "/" + image + ":" + version);
    } catch (InvalidImageReferenceException e) {
      throw new ImageBuildException(
          "--push takes a registry and a prefix, such as registry.example.org/team, not " + prefix,
          e);
    }
  }

  private Archive archive(Image image, Platform platform) {
    return new Archive(output, image, platform, version);
  }

  private static void tell(String step) {
    System.err.println("kvorum: " + step);
  }
}
