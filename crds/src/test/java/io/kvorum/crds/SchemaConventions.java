package io.kvorum.crds;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinitionVersion;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import io.fabric8.kubernetes.api.model.apiextensions.v1.SelectableField;
import io.fabric8.kubernetes.api.model.apiextensions.v1.ValidationRule;
import io.fabric8.kubernetes.api.model.apiextensions.v1.ValidationRuleBuilder;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Kubernetes' API conventions that the generator has no annotations for.
final class SchemaConventions {
  /// A positive quantity without an exponent.
  private static final String QUANTITY = "^([1-9][0-9]{0,14}(\\.[0-9]{1,3})?)([KMGTP]i|[kMGTP])?$";

  /// A size with a unit, or at least a million bytes.
  private static final String SIZE =
      "^([1-9][0-9]{0,14}(\\.[0-9]{1,3})?([KMGTP]i|[kMGTP])|[1-9][0-9]{6,14})$";

  /// A number without an exponent. It admits wrong units such as `GB`, so that [#SIZE_RULE] can say
  /// what to write. A rule cannot match a pattern itself, because that would cost too much.
  private static final String SIZE_WITH_ANY_UNIT =
      "^[0-9]{1,15}(\\.[0-9]{1,3})? ?([A-DF-Za-df-z][A-Za-z]{0,4})?$";

  /// Each quantity of ours is a size, and one below 1Mi has lost its unit.
  private static final ValidationRule SIZE_RULE =
      rule(
          "isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('1Mi')) >= 0 && quantity(string(self)).compareTo(quantity('1Pi')) <= 0",
          "write a size between 1Mi and 1Pi with a unit of Kubernetes, such as 512Mi or 8Gi; a number without a unit counts bytes, m means thousandths, and MB and GB do not exist");

  /// Kubernetes takes `512m` for half a byte.
  private static final ValidationRule MEMORY_RULE =
      rule(
          "!('memory' in self) || (isQuantity(string(self['memory'])) && (quantity(string(self['memory'])).compareTo(quantity('1Mi')) >= 0 || quantity(string(self['memory'])).compareTo(quantity('0')) == 0))",
          "write memory with a unit of Kubernetes, such as 512Mi or 2Gi; a number without a unit counts bytes, m means thousandths, and MB and GB do not exist");

  /// A quantity of CPU or memory.
  private static final String RESOURCE =
      "^([0-9]{1,19}|[0-9]{0,19}\\.[0-9]{1,9})([KMGTPE]i|[numkMGTP]|[eE][0-9]{1,2})?$";

  /// The part of the format `date-time` that Java reads.
  private static final String TIME =
      "^[-0-9]{10}T[:0-9]{8}(\\.[0-9]{1,9})?(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])$";

  private static final long MAX_TENANT_STRING = 1024;

  /// The key of each list whose entries have one.
  private static final Map<String, String> LIST_KEYS =
      Map.of("conditions", "type", "warnings", "reason", "members", "name", "pullSecrets", "name");

  private SchemaConventions() {}

  private static ValidationRule rule(String rule, String message) {
    return new ValidationRuleBuilder().withRule(rule).withMessage(message).build();
  }

  static void apply(
      CustomResourceDefinition crd, CustomResourceDefinitionVersion version, Type[] parts) {
    JSONSchemaProps schema = version.getSchema().getOpenAPIV3Schema();
    complete("spec", Objects.requireNonNull(schema.getProperties().get("spec")), parts[0]);
    requireUnits("spec", Objects.requireNonNull(schema.getProperties().get("spec")), false);
    if (Objects.requireNonNull(schema.getProperties().get("spec"))
        .getProperties()
        .containsKey("clusterRef")) {
      version.setSelectableFields(List.of(new SelectableField(".spec.clusterRef.name")));
    }
    JSONSchemaProps status = schema.getProperties().get("status");
    if (status == null || parts[1] == Void.class) {
      schema.getProperties().remove("status");
      version.setSubresources(null);
      return;
    }
    complete("status", status, parts[1]);
    // kstatus, and so Helm and Flux, take an object without a status for ready.
    status.setDefault(JsonNodeFactory.instance.objectNode().put("observedGeneration", -1));
    crd.getSpec().getNames().setCategories(List.of("kvorum"));
  }

  private static void complete(String name, JSONSchemaProps field, Type type) {
    field.getProperties().forEach((key, inner) -> complete(key, inner, typeOf(type, key)));
    if (type instanceof Class<?> record && record.isRecord()) {
      Stream.of(record.getRecordComponents()).forEach(each -> copyItemPattern(each, field));
    }
    if (field.getItems() != null) {
      completeList(name, field, type);
    }
    // A reason is open for new values, as in a condition.
    if (type instanceof Class<?> values && values.isEnum() && type != Reason.class) {
      field.setEnum(
          Stream.of(values.getEnumConstants())
              .<JsonNode>map(each -> TextNode.valueOf(((ApiName) each).text()))
              .toList());
    }
    // The generator finds a rule on both the field and its accessor.
    field.setXKubernetesValidations(field.getXKubernetesValidations().stream().distinct().toList());
    if (Api.DURATION.equals(field.getPattern()) || name.endsWith("Duration")) {
      field.setFormat("duration");
    }
    if (type == Instant.class || name.endsWith("Time")) {
      field.setFormat("date-time");
    }
    if ("integer".equals(field.getType())) {
      field.setFormat(type == Integer.class || type == int.class ? "int32" : "int64");
    }
    if (type == Quantity.class) {
      field.setPattern(QUANTITY);
      field.setMinimum(1.0);
    }
    admitOnlyReadable(name, field);

    // The API server validates a default before it applies the defaults within it.
    if (field.getDefault() instanceof ObjectNode all && all.isEmpty()) {
      field
          .getProperties()
          .forEach((key, inner) -> {
            if (inner.getDefault() != null) {
              all.set(key, inner.getDefault());
            }
          });
    }
  }

  /// Rejects the sizes in a spec that have lost their unit. In a list only a pattern can, because
  /// Kubernetes 1.30 estimates the cost of a rule for a quantity of 3 MB in each item.
  private static void requireUnits(String name, JSONSchemaProps field, boolean isInList) {
    field.getProperties().forEach((key, inner) -> requireUnits(key, inner, isInList));
    if (field.getItems() != null) {
      requireUnits("", field.getItems().getSchema(), true);
    }
    if (name.equals("limits") || name.equals("requests")) {
      field.setXKubernetesValidations(List.of(MEMORY_RULE));
    } else if (QUANTITY.equals(field.getPattern()) && isInList) {
      field.setPattern(SIZE);
      field.setMinimum(1e6);
    } else if (QUANTITY.equals(field.getPattern())) {
      field.setPattern(SIZE_WITH_ANY_UNIT);
      field.setXKubernetesValidations(List.of(SIZE_RULE));
    }
  }

  /// One object that the operator cannot read or hold would stop the watch of all others.
  private static void admitOnlyReadable(String name, JSONSchemaProps field) {
    if (name.equals("limits") || name.equals("requests")) {
      field.getAdditionalProperties().getSchema().setPattern(RESOURCE);
    }
    // A tenant writes this, and the operator caches it.
    if (name.equals("secretMetadata")) {
      field
          .getProperties()
          .values()
          .forEach(
              map -> map.getAdditionalProperties().getSchema().setMaxLength(MAX_TENANT_STRING));
    }
    if (name.equals("at")) {
      Objects.requireNonNull(field.getProperties().get("time")).setPattern(TIME);
    }
    if ("int32".equals(field.getFormat())
        && field.getMinimum() != null
        && field.getMaximum() == null) {
      field.setMaximum((double) Integer.MAX_VALUE);
    }
  }

  /// The generator overlooks the pattern of a set's items.
  private static void copyItemPattern(RecordComponent component, JSONSchemaProps owner) {
    if (component.getType() == Set.class
        && component.getAnnotatedType() instanceof AnnotatedParameterizedType set) {
      Optional.ofNullable(set.getAnnotatedActualTypeArguments()[0].getAnnotation(Pattern.class))
          .map(Pattern::value)
          .ifPresent(
              Objects.requireNonNull(owner.getProperties().get(component.getName()))
                      .getItems()
                      .getSchema()
                  ::setPattern);
    }
  }

  private static void completeList(String name, JSONSchemaProps list, Type type) {
    JSONSchemaProps item = list.getItems().getSchema();
    ParameterizedType generic = type instanceof ParameterizedType known ? known : null;
    complete("", item, generic == null ? Object.class : generic.getActualTypeArguments()[0]);
    String key = LIST_KEYS.get(name);
    list.setXKubernetesListType(
        key != null
            ? "map"
            : generic != null && generic.getRawType() == Set.class ? "set" : "atomic");
    if (key != null) {
      list.setXKubernetesListMapKeys(List.of(key));
    }
    if (name.equals("conditions")) {
      item.setRequired(List.of("lastTransitionTime", "message", "reason", "status", "type"));
      Objects.requireNonNull(item.getProperties().get("status"))
          .setEnum(Stream.of("True", "False", "Unknown").<JsonNode>map(TextNode::valueOf).toList());
    }
  }

  /// The type of a field of one of our records; `Object` within Kubernetes' own types.
  private static Type typeOf(Type owner, String field) {
    return owner instanceof Class<?> record && record.isRecord()
        ? Stream.of(record.getRecordComponents())
            .filter(each -> each.getName().equals(field))
            .findFirst()
            .orElseThrow()
            .getGenericType()
        : Object.class;
  }
}
