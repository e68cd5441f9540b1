package io.kvorum.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.reflect.Field;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Every flag that claims to work is read into the configuration. The test reads the compiled
/// classes.
final class WorkingFlagsTest {

  private static final String PACKAGE = NodeConfig.class.getPackageName().replace('.', '/') + "/";

  private static final List<Class<?>> TABLES =
      List.of(
          MemberFlags.class,
          ClusteringFlags.class,
          SecurityFlags.class,
          MonitoringFlags.class,
          StoreFlags.class,
          LegacyFlags.class,
          UpstreamFlags.class,
          GrpcProxyFlags.class,
          GatewayFlags.class);

  @Test
  void flagsThatWork_areReadIntoTheConfiguration() throws Exception {
    List<String> tables = TABLES.stream().map(table -> PACKAGE + table.getSimpleName()).toList();
    Set<String> read = referredTo(name -> name.startsWith(PACKAGE) && !tables.contains(name));
    var working = new LinkedHashSet<Flag<?>>(FlagTable.all());
    working.addAll(GrpcProxyFlags.LIST_OF_ALL.flags());
    working.addAll(GatewayFlags.LIST.flags());
    working.removeIf(flag -> !(flag.support() instanceof FlagSupport.Works));
    assertThat(working).hasSizeGreaterThan(100);
    for (Class<?> table : TABLES) {
      for (Field field : table.getDeclaredFields()) {
        if (field.getType() == Flag.class && read.contains(name(table, field.getName()))) {
          working.remove((Flag<?>) field.get(null));
        }
      }
    }
    assertThat(working).as("flags that claim to work, and are not read").isEmpty();
  }

  /// Fields and methods that some of the program's classes refer to, other than their own.
  private static Set<String> referredTo(Predicate<String> byWhom)
      throws IOException, URISyntaxException {
    Path classes =
        Path.of(NodeConfig.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    var names = new TreeSet<String>();
    try (Stream<Path> files = Files.walk(classes)) {
      for (Path file : files.filter(path -> path.toString().endsWith(".class")).toList()) {
        ClassModel model = ClassFile.of().parse(file);
        String self = model.thisClass().asInternalName();
        if (byWhom.test(self)) {
          for (PoolEntry entry : model.constantPool()) {
            if (entry instanceof MemberRefEntry member
                && !member.owner().asInternalName().equals(self)) {
              names.add(member.owner().asInternalName() + "." + member.name().stringValue());
            }
          }
        }
      }
    }
    return names;
  }

  private static String name(Class<?> owner, String member) {
    return owner.getName().replace('.', '/') + "." + member;
  }
}
