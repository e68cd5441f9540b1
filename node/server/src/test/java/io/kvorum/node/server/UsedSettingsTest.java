package io.kvorum.node.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.ProxyConfig;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.node.proxy.grpc.GrpcProxy;
import io.kvorum.node.transport.tls.NodeTls;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Every setting in the configuration is read by the member, a proxy or the transport. The test
/// reads the compiled classes.
final class UsedSettingsTest {

  private static final String PACKAGE = NodeConfig.class.getPackageName().replace('.', '/') + "/";

  @Test
  void configuration_isReadByThoseItIsFor() throws Exception {
    Set<String> read = new TreeSet<>();
    for (Class<?> ofModule :
        List.of(NodeTls.class, GrpcProxy.class, DataDirectory.class, Main.class)) {
      Path code = Path.of(ofModule.getProtectionDomain().getCodeSource().getLocation().toURI());
      try (FileSystem jar = Files.isDirectory(code) ? null : FileSystems.newFileSystem(code)) {
        read.addAll(referredTo(jar == null ? code : jar.getPath("/")));
      }
    }
    // These two settings reach the ports in the guard that is made of them.
    if (read.contains(name(NodeConfig.class, "browserGuard"))) {
      read.add(name(NodeConfig.Http.class, "hosts"));
      read.add(name(NodeConfig.Http.class, "origins"));
    }
    var records = new LinkedHashSet<Class<?>>();
    collect(NodeConfig.class, records);
    collect(ProxyConfig.class, records);
    // It is a rule, and reads its components itself.
    records.remove(BrowserGuard.class);
    assertThat(records).hasSizeGreaterThan(10);
    var unread = new TreeSet<String>();
    for (Class<?> type : records) {
      for (RecordComponent component : type.getRecordComponents()) {
        String name = name(type, component.getName());
        if (!read.contains(name)) {
          unread.add(name);
        }
      }
    }
    assertThat(unread).as("settings that change nothing").isEmpty();
  }

  /// The records that a type consists of.
  private static void collect(Type type, Set<Class<?>> records) {
    if (type instanceof ParameterizedType generic) {
      Stream.of(generic.getActualTypeArguments()).forEach(inner -> collect(inner, records));
    } else if (type instanceof Class<?> plain && plain.isSealed()) {
      Stream.of(plain.getPermittedSubclasses()).forEach(inner -> collect(inner, records));
    } else if (type instanceof Class<?> plain && plain.isRecord() && records.add(plain)) {
      Stream.of(plain.getRecordComponents())
          .forEach(component -> collect(component.getGenericType(), records));
    }
  }

  /// Fields and methods that classes outside the configuration refer to, other than their own.
  private static Set<String> referredTo(Path classes) throws IOException {
    var names = new TreeSet<String>();
    try (Stream<Path> files = Files.walk(classes)) {
      for (Path file : files.filter(path -> path.toString().endsWith(".class")).toList()) {
        ClassModel model = ClassFile.of().parse(file);
        String self = model.thisClass().asInternalName();
        if (!self.startsWith(PACKAGE)) {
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
