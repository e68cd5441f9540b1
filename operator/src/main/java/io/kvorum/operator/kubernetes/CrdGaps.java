package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.Api;
import io.kvorum.crds.ApiName;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreState;
import io.kvorum.crds.StoreUser;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// What the installed CRDs lack of the operator's own types: kinds, fields and enum values. No
/// other difference counts, so the CRDs of a later version have no gaps.
public record CrdGaps(List<Gap> all) {
  public static final CrdGaps NONE = new CrdGaps(List.of());

  /// What closes all gaps. CRDs that Helm owns are left to it, or its next upgrade would conflict.
  public static final String ADVICE =
      ("run kubectl apply -f manifests/charts/kvorum/files/crds in a checkout of Kvorum %s, or, if"
              + " a Helm release has installed the CRDs, upgrade it to the chart of that version")
          .formatted(Api.STORE_VERSION);

  static final List<Class<? extends HasMetadata>> KINDS =
      List.of(
          StoreCluster.class,
          StoreMember.class,
          StoreState.class,
          StoreOperation.class,
          StoreUser.class,
          StoreBackup.class,
          StoreBackupSchedule.class);

  /// The kinds in which the operator records what it knows of the members and their data.
  private static final Set<Class<?>> RECORDS = Set.of(StoreMember.class, StoreState.class);

  /// Keeps a message readable. One command closes the other gaps too.
  private static final int MOST_NAMED_PER_KIND = 5;

  private static final KubernetesSerialization JSON = KubernetesClients.serialization();

  /// A path is a list of field names, and passes through lists without naming an item.
  public sealed interface Gap {
    Class<?> kind();

    record Kind(Class<?> kind) implements Gap {}

    record Field(Class<?> kind, List<String> path) implements Gap {}

    record Value(Class<?> kind, List<String> path, String value) implements Gap {}
  }

  /// The kinds that are not among the served resources, which are named in the plural.
  static List<Gap> ofKinds(Set<String> served) {
    return KINDS.stream()
        .filter(kind -> !served.contains(HasMetadata.getPlural(kind)))
        .<Gap>map(Gap.Kind::new)
        .toList();
  }

  /// The gaps in the OpenAPI v3 document of our API version. A kind that it does not describe is
  /// unknown, because a starting API server publishes its CRDs only after it serves them.
  static List<Gap> ofSchemas(JsonNode openApi) {
    return KINDS.stream()
        .flatMap(kind ->
            openApi
                .at("/components/schemas")
                .valueStream()
                .filter(schema ->
                    HasMetadata.getKind(kind)
                        .equals(schema.at("/x-kubernetes-group-version-kind/0/kind").asText()))
                .flatMap(schema -> ofKind(kind, schema)))
        .toList();
  }

  private static Stream<Gap> ofKind(Class<?> kind, JsonNode schema) {
    Type[] parts = ((ParameterizedType) kind.getGenericSuperclass()).getActualTypeArguments();
    return Stream.concat(
        ofField(kind, List.of("spec"), parts[0], schema),
        parts[1] == Void.class
            ? Stream.empty()
            : ofField(kind, List.of("status"), parts[1], schema));
  }

  private static Stream<Gap> ofField(Class<?> kind, List<String> path, Type type, JsonNode parent) {
    JsonNode schema = parent.path("properties").path(path.getLast());
    if (!schema.isMissingNode()) {
      return ofValue(kind, path, type, schema);
    }
    return parent.path("x-kubernetes-preserve-unknown-fields").asBoolean()
        ? Stream.empty()
        : Stream.of(new Gap.Field(kind, path));
  }

  /// Kubernetes' own types count as a whole, because their fields follow the client library.
  private static Stream<Gap> ofValue(Class<?> kind, List<String> path, Type type, JsonNode schema) {
    return switch (type) {
      case ParameterizedType list when schema.has("items") ->
          ofValue(kind, path, list.getActualTypeArguments()[0], schema.path("items"));
      case Class<?> record when record.isRecord() ->
          Stream.of(record.getRecordComponents())
              .flatMap(field ->
                  ofField(
                      kind,
                      Stream.concat(path.stream(), Stream.of(field.getName())).toList(),
                      field.getGenericType(),
                      schema));
      case Class<?> values when values.isEnum() && schema.has("enum") ->
          Stream.of(values.getEnumConstants())
              .map(value -> ((ApiName) value).text())
              .filter(value ->
                  schema.path("enum").valueStream().map(JsonNode::asText).noneMatch(value::equals))
              .map(value -> new Gap.Value(kind, path, value));
      case Type _ -> Stream.empty();
    };
  }

  public boolean lackAKind() {
    return all.stream().anyMatch(Gap.Kind.class::isInstance);
  }

  /// Why no member may be removed and no volume deleted: the records may not say all that speaks
  /// against it.
  public Optional<String> objectionToDeletions() {
    return new CrdGaps(all.stream().filter(gap -> RECORDS.contains(gap.kind())).toList())
        .finding()
        .map(Finding::message);
  }

  /// The gaps and what closes them; empty if there are none.
  public Optional<Finding> finding() {
    return all.stream()
        .map(Gap::kind)
        .distinct()
        .map(this::describe)
        .reduce((first, second) -> first + "; " + second)
        .map(gaps -> new Finding(Reason.OUTDATED_CRD, gaps + "; " + ADVICE));
  }

  private String describe(Class<?> kind) {
    String crd = "the CRD " + HasMetadata.getFullResourceName(kind);
    if (all.contains(new Gap.Kind(kind))) {
      return crd + " is not installed";
    }
    List<String> lacks = all.stream().filter(gap -> gap.kind() == kind).map(CrdGaps::name).toList();
    int unnamed = lacks.size() - MOST_NAMED_PER_KIND;
    return crd
        + " lacks "
        + lacks.stream().limit(MOST_NAMED_PER_KIND).collect(Collectors.joining(", "))
        + (unnamed > 0 ? " and %d more".formatted(unnamed) : "");
  }

  private static String name(Gap gap) {
    return switch (gap) {
      case Gap.Kind(var kind) -> HasMetadata.getKind(kind);
      case Gap.Field(var _, var path) -> String.join(".", path);
      case Gap.Value(var _, var path, var value) ->
          "the value %s of %s".formatted(value, String.join(".", path));
    };
  }

  /// The status with a warning of the gaps, and without what the CRD lacks. With such a field it
  /// would never equal the stored one, and be written in each pass. Such a value would have it
  /// rejected, and so fail each pass.
  public StoreClusterStatus reportIn(StoreClusterStatus status) {
    Finding finding = finding().orElse(null);
    if (finding == null) {
      return status;
    }
    ObjectNode root = JSON.convertValue(Map.of("status", status), ObjectNode.class);
    root.withArray("/status/warnings")
        .removeIf(each -> each.path("reason").asText().equals(finding.reason().text()))
        .add(JSON.convertValue(finding, ObjectNode.class));
    for (Gap gap : all) {
      if (gap instanceof Gap.Field(var kind, var path) && kind == StoreCluster.class) {
        remove(root, path, _ -> true);
      } else if (gap instanceof Gap.Value(var kind, var path, var value)
          && kind == StoreCluster.class) {
        remove(root, path, field -> field.asText().equals(value));
      }
    }
    return JSON.convertValue(root.withObject("/status"), StoreClusterStatus.class);
  }

  private static void remove(JsonNode node, List<String> path, Predicate<JsonNode> isUnwanted) {
    if (node.isArray()) {
      node.forEach(item -> remove(item, path, isUnwanted));
    } else if (path.size() > 1) {
      remove(node.path(path.getFirst()), path.subList(1, path.size()), isUnwanted);
    } else if (node instanceof ObjectNode object && isUnwanted.test(node.path(path.getFirst()))) {
      object.remove(path.getFirst());
    }
  }
}
