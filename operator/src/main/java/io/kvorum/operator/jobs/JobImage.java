package io.kvorum.operator.jobs;

import io.kvorum.crds.Api;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// Chooses the image in which a Job or an agent runs `ctl`.
///
/// It is never older than the operator, so it knows every flag that the operator passes. Nor is it
/// older than the members, whose data it must read. Older members can open the directories that it
/// writes, because a restored store begins at the first feature level.
public final class JobImage {

  /// A tag that begins with a version, such as `0.2.0` or `v0.2.0-patched`.
  private static final Pattern VERSION =
      Pattern.compile("v?(\\d{1,9})\\.(\\d{1,9})\\.(\\d{1,9})(\\D.*)?");

  private JobImage() {}

  /// It comes from the members' repository, for which the cluster has its pull Secrets.
  static String of(ClusterSettings settings) {
    if (settings.runsEtcd()) {
      return settings.policy().storeRepository() + ":" + Api.STORE_VERSION;
    }
    return beside(settings.image(), settings.spec().version());
  }

  /// The image for members of the engine Kvorum that run `image`, whose tag is `version`.
  public static String beside(String image, String version) {
    return Arrays.compare(numbers(version), numbers(Api.STORE_VERSION)) >= 0
        ? image
        : PodPolicy.repository(image) + ":" + Api.STORE_VERSION;
  }

  /// A tag such as `latest` may be of any age. It has no numbers, so it sorts before all versions.
  private static int[] numbers(String tag) {
    Matcher version = VERSION.matcher(tag);
    return version.matches()
        ? IntStream.of(1, 2, 3).mapToObj(version::group).mapToInt(Integer::parseInt).toArray()
        : new int[0];
  }
}
