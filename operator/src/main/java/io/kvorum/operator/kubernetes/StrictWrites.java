package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.crds.Api;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import okhttp3.HttpUrl;
import okhttp3.Interceptor;
import okhttp3.Request;
import okhttp3.Response;
import okhttp3.ResponseBody;

/// Has the API server reject a write of one of our kinds if the CRD lacks one of its fields. By
/// default it would drop the field, and report success. The rejection then says what to apply.
///
/// A caller that sets `fieldValidation` itself sends a user's file, in which an unknown field is
/// more likely a typo.
final class StrictWrites implements Interceptor {
  private static final String VALIDATION = "fieldValidation";
  private static final Set<String> WRITES = Set.of("POST", "PUT", "PATCH");
  private static final int UNPROCESSABLE = 422;
  private static final int MAX_REJECTION_BYTES = 1 << 20;
  private static final ObjectMapper JSON = new ObjectMapper();

  private static final Pattern RESOURCE =
      Pattern.compile(
          "/apis/%s/[^/]+/namespaces/[^/]+/([^/]+)".formatted(Pattern.quote(Api.GROUP)));

  /// These statuses only report, and are built anew in each pass. A part is better than none.
  private static final Pattern REPORT =
      Pattern.compile("/(storeclusters|storeusers|storebackupschedules)/[^/]+/status$");

  /// The API server's words for a field, and for an enum value, that the CRD lacks.
  private static final Pattern GAP =
      Pattern.compile("unknown field \"[^\"]+\"|\\S+: Unsupported value: \"[^\"]+\"");

  /// A webhook or an admission policy may use the same words for a rule of its own.
  private static final Pattern DENIAL = Pattern.compile(" denied (the )?request");

  @Override
  public Response intercept(Chain chain) throws IOException {
    Request request = chain.request();
    HttpUrl url = request.url();
    Matcher resource = RESOURCE.matcher(url.encodedPath());
    if (!WRITES.contains(request.method())
        || !resource.find()
        || url.queryParameter(VALIDATION) != null) {
      return chain.proceed(request);
    }
    HttpUrl checked =
        REPORT.matcher(url.encodedPath()).find()
            ? url
            : url.newBuilder().addQueryParameter(VALIDATION, "Strict").build();
    Response response = chain.proceed(request.newBuilder().url(checked).build());
    return response.code() == HttpURLConnection.HTTP_BAD_REQUEST || response.code() == UNPROCESSABLE
        ? explained(response, resource.group(1))
        : response;
  }

  private static Response explained(Response rejection, String plural) throws IOException {
    ResponseBody body = rejection.peekBody(MAX_REJECTION_BYTES);
    if (body.contentType() == null
        || !body.contentType().subtype().equals("json")
        || !(JSON.readTree(body.bytes()) instanceof ObjectNode status)) {
      return rejection;
    }
    String message = status.path("message").asText();
    Matcher gap = GAP.matcher(message);
    if (!gap.find() || DENIAL.matcher(message).find()) {
      return rejection;
    }
    status.put(
        "message",
        "the CRD %s.%s is outdated (%s); %s"
            .formatted(plural, Api.GROUP, gap.group(), CrdGaps.ADVICE));
    rejection.close();
    return rejection
        .newBuilder()
        .removeHeader("Content-Length")
        .body(ResponseBody.create(status.toString(), body.contentType()))
        .build();
  }
}
