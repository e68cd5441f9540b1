package io.kvorum.crds;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.crdv2.generator.CRDGenerator;
import io.fabric8.crdv2.generator.CRDPostProcessor;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.ProjectRoot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// The CRDs in the chart match the Java types. `-Dgolden=rewrite` regenerates them.
final class CrdYamlTest {

  private static final Path DIRECTORY =
      Path.of(System.getProperty("kvorum.root"), "manifests/charts/kvorum/files/crds");

  private static final List<Class<? extends HasMetadata>> TYPES =
      List.of(
          StoreCluster.class,
          StoreMember.class,
          StoreOperation.class,
          StoreUser.class,
          StoreBackup.class,
          StoreBackupSchedule.class,
          StoreState.class);

  private static final CRDPostProcessor COMPLETION =
      new CRDPostProcessor() {
        @Override
        public HasMetadata process(HasMetadata resource, String crdVersion) {
          return completed((CustomResourceDefinition) resource);
        }
      };

  @Test
  void yamlIsGeneratedFromTheTypes() throws IOException {
    Map<String, String> generated = generate();
    assertThat(generated).hasSameSizeAs(TYPES);
    for (var file : generated.entrySet()) {
      Path path = DIRECTORY.resolve(file.getKey());
      if ("rewrite".equals(System.getProperty("golden"))) {
        Files.createDirectories(DIRECTORY);
        Files.writeString(path, file.getValue());
      }
      assertThat(Files.readString(path)).as("%s", path).isEqualTo(file.getValue());
    }
  }

  @Test
  void referencePageIsGeneratedFromTheYaml() throws IOException {
    Golden.file(
        ProjectRoot.find().resolve("docs/run/resources.md"), ReferencePage.of(generate().values()));
  }

  /// A ResourceQuota bounds the number of a tenant's objects, and only the schema their size.
  @Test
  void specOfAStoreUser_isBounded() throws IOException {
    JSONSchemaProps root =
        new KubernetesSerialization()
            .unmarshal(generate().get("storeusers.kvorum.io.yaml"), CustomResourceDefinition.class)
            .getSpec()
            .getVersions()
            .getFirst()
            .getSchema()
            .getOpenAPIV3Schema();
    assertThat(maxCharacters(Objects.requireNonNull(root.getProperties().get("spec"))))
        .isLessThan(384 * 1024);
  }

  private static double maxCharacters(JSONSchemaProps field) {
    if (field.getItems() != null) {
      return bound(field.getMaxItems()) * maxCharacters(field.getItems().getSchema());
    }
    if (field.getAdditionalProperties() != null) {
      return bound(field.getMaxProperties())
          * maxCharacters(field.getAdditionalProperties().getSchema());
    }
    if (field.getXKubernetesPreserveUnknownFields() != null
        || ("string".equals(field.getType()) && field.getEnum().isEmpty())) {
      return bound(field.getMaxLength());
    }
    return field.getProperties().values().stream().mapToDouble(CrdYamlTest::maxCharacters).sum();
  }

  private static double bound(@Nullable Long limit) {
    return limit == null ? Double.POSITIVE_INFINITY : limit.doubleValue();
  }

  @Test
  void newCluster_getsTheProjectsVersion() throws IOException {
    assertThat(Files.readString(ProjectRoot.find().resolve("pom.xml")))
        .contains("\n  <version>" + Api.STORE_VERSION + "</version>");
  }

  private static Map<String, String> generate() throws IOException {
    var output = new InMemoryOutput();
    new CRDGenerator()
        .customResourceClasses(TYPES)
        .withImplicitPreserveUnknownFields(false)
        .withMinQuotes(true)
        .withPostProcessor(COMPLETION)
        .withOutput(output)
        .generate();
    var files = new TreeMap<String, String>();
    output.files.forEach(
        (name, bytes) -> files.put(name.replaceFirst("-v1$", "") + ".yaml", quoteBooleans(bytes)));
    return files;
  }

  /// The generator leaves the strings `True` and `False` bare, and YAML reads those as booleans.
  private static String quoteBooleans(ByteArrayOutputStream yaml) {
    return yaml.toString(StandardCharsets.UTF_8).replaceAll("(?m)- (True|False)$", "- \"$1\"");
  }

  /// What annotations cannot say: columns stand in the order of their annotations, the generator
  /// sorts them by name; a priority of 0, which Kubernetes does not keep, is not stated, or
  /// `kubectl apply` would find a difference each time; and an object without a spec is rejected.
  private static CustomResourceDefinition completed(CustomResourceDefinition crd) {
    Class<?> type =
        TYPES.stream()
            .filter(each -> each.getSimpleName().equals(crd.getSpec().getNames().getKind()))
            .findFirst()
            .orElseThrow();
    List<String> order =
        Stream.of(type.getAnnotationsByType(AdditionalPrinterColumn.class))
            .map(AdditionalPrinterColumn::name)
            .toList();
    for (var version : crd.getSpec().getVersions()) {
      version
          .getAdditionalPrinterColumns()
          .sort(Comparator.comparingInt(column -> order.indexOf(column.getName())));
      for (var column : version.getAdditionalPrinterColumns()) {
        column.setPriority(column.getPriority() == 0 ? null : column.getPriority());
      }
      var schema = version.getSchema().getOpenAPIV3Schema();
      schema.setRequired(List.of("spec"));
      schema.setDescription(description(type));
      Type[] parts = ((ParameterizedType) type.getGenericSuperclass()).getActualTypeArguments();
      Objects.requireNonNull(schema.getProperties().get("spec"))
          .setDescription(description((Class<?>) parts[0]));
      SchemaConventions.apply(crd, version, parts);
      if (parts[1] != Void.class) {
        Objects.requireNonNull(schema.getProperties().get("status"))
            .setDescription(description((Class<?>) parts[1]));
      }
    }
    return crd;
  }

  private static String description(Class<?> type) {
    return Objects.requireNonNull(type.getAnnotation(JsonClassDescription.class)).value();
  }

  private static final class InMemoryOutput implements CRDGenerator.CRDOutput<OutputStream> {

    private final Map<String, ByteArrayOutputStream> files = new TreeMap<>();

    @Override
    public OutputStream outputFor(String name) {
      return files.computeIfAbsent(name, _ -> new ByteArrayOutputStream());
    }

    @Override
    public void close() {}
  }
}
