package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Required;
import java.util.LinkedHashMap;
import java.util.List;

/// What was found: a reason, and a message that names the object and says what to do.
@ApiType
public record Finding(
    @Required @JsonPropertyDescription("The cause in one word.") Reason reason,
    @Required @JsonPropertyDescription("What is wrong, and what to do.") String message) {

  /// Joins the findings that have the same reason, because that is the key of a list in the API.
  public static List<Finding> byReason(List<Finding> findings) {
    var messages = new LinkedHashMap<Reason, String>();
    for (Finding finding : findings) {
      messages.merge(finding.reason, finding.message, (first, next) -> first + ". Also, " + next);
    }
    return messages.entrySet().stream()
        .map(each -> new Finding(each.getKey(), each.getValue()))
        .toList();
  }
}
