package io.kvorum.crds;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.CrdBreaks.Break;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CrdBreaksTest {
  private static final KubernetesSerialization YAML = new KubernetesSerialization();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          spec.a   | properties: {a: {}}                      | properties: {b: {}}
          spec[].a | items: {properties: {a: {}}}             | items: {}
          spec[]   | additionalProperties: {}                 | additionalProperties: {maxLength: 9}
          spec.a   | properties: {a: {}}                      | properties: {a: {}}, required: [a]
          spec     | type: string                             | type: integer
          spec     | enum: [A, B]                             | enum: [A, C]
          spec     | type: string                             | type: string, enum: [A]
          spec     | minimum: 1                               | minimum: 2
          spec     | maxItems: 2                              | maxItems: 1
          spec     | pattern: a+                              | pattern: a
          spec     | type: string                             | type: string, format: duration
          spec     | default: 1                               | default: 2
          spec     | default: 1, type: integer                | type: integer
          spec.a   | properties: {a: {}}                      | properties: {a: {default: 1}}
          spec     | default: {a: 1}, properties: {a: {}}     | default: {}, properties: {a: {}}
          spec     | x-kubernetes-validations: [{rule: a}]    | x-kubernetes-validations: [{rule: b}]
          spec     | x-kubernetes-list-type: atomic           | x-kubernetes-list-type: set
          spec     | x-kubernetes-preserve-unknown-fields: true | description: closed
          """)
  void narrowerSchema_isABreak(String name, String old, String now) {
    assertThat(breaks(old, now)).extracting(Break::name).containsExactly(name);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          description: old                      | description: new
          properties: {a: {}}, required: [a]    | properties: {a: {}, b: {required: [c]}}
          default: {}, properties: {}           | default: {a: 1}, properties: {a: {default: 1}}, required: [a]
          enum: [A]                             | enum: [B, A]
          minimum: 2, maximum: 3, pattern: a    | minimum: 1
          x-kubernetes-validations: [{rule: a}, {rule: b}] | x-kubernetes-validations: [{rule: a, message: m}]
          """)
  void widerSchema_isNone(String old, String now) {
    assertThat(breaks(old, now)).isEmpty();
  }

  @Test
  void kindThatIsGone_isABreak() {
    assertThat(CrdBreaks.between(crd("type: object"), MissingNode.getInstance()))
        .extracting(Break::name)
        .containsOnly("StoreUser");
  }

  private static List<Break> breaks(String old, String now) {
    return CrdBreaks.between(crd(old), crd(now));
  }

  private static JsonNode crd(String spec) {
    return YAML.unmarshal(
        """
        spec:
          names: {kind: StoreUser}
          scope: Namespaced
          versions:
          - {name: v1, served: true, schema: {openAPIV3Schema: {properties: {spec: {%s}}}}}
        """
            .formatted(spec),
        JsonNode.class);
  }
}
