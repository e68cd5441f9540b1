package io.kvorum.crds;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.fabric8.generator.annotation.Default;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.util.List;

/// Applies the defaults of the CRDs, as the API server does. The operator needs that for specs that
/// no API server has seen, and for those that are older than a field.
public final class Defaults {
  private static final KubernetesSerialization JSON = new KubernetesSerialization();

  /// Each call of `getRecordComponents` makes new ones, which parse their annotations again.
  private static final ClassValue<List<RecordComponent>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<RecordComponent> computeValue(Class<?> type) {
          return List.of(type.getRecordComponents());
        }
      };

  private Defaults() {}

  /// The spec with a value in each field that has a `@Default`.
  public static <T extends Record> T apply(Object spec, Class<T> type) {
    JsonNode tree = JSON.convertValue(spec, JsonNode.class);
    fill(tree, type);
    return JSON.convertValue(tree, type);
  }

  private static void fill(JsonNode tree, Class<?> type) {
    if (!type.isRecord() || !(tree instanceof ObjectNode object)) {
      return;
    }
    for (RecordComponent field : FIELDS.get(type)) {
      Default fallback = field.getAccessor().getAnnotation(Default.class);
      if (fallback != null && !object.hasNonNull(field.getName())) {
        String value = fallback.value();
        object.set(
            field.getName(),
            value.startsWith("{")
                ? JSON.unmarshal(value, JsonNode.class)
                : TextNode.valueOf(value));
      }
      JsonNode inner = object.path(field.getName());
      if (inner.isArray()
          && field.getGenericType() instanceof ParameterizedType list
          && list.getActualTypeArguments()[0] instanceof Class<?> item) {
        inner.forEach(each -> fill(each, item));
      }
      fill(inner, field.getType());
    }
  }
}
