package io.kvorum.node.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The caches that a member gets in a Pod. All figures are in MiB. Without a limit, the node's
/// memory stands in for it.
final class StoreSettingsTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                      | request | limit | cache | unflushed
          a small Pod                 |     256 |   256 |    12 |         6
          a medium Pod                |    1024 |  1024 |    96 |        48
          a large Pod                 |   16384 | 16384 |  3936 |       192
          a request below the limit   |     512 |  4096 |    48 |        24
          only a request              |    2048 | 65536 |   352 |        96
          a request that is too small |      16 | 65536 |    12 |         6
          a limit that is too small   |     128 |   128 |     6 |         3
          neither, on a large node    |       0 | 65536 |    96 |        48
          neither, on a small node    |       0 |   512 |    48 |        24
          """)
  void caches_followTheRequest(String name, long request, long limit, long cache, long unflushed) {
    assertThat(StoreSettings.forMember(request << 20, Math.ceilDiv(limit << 20, 3)))
        .as(name)
        .isEqualTo(new StoreSettings(cache << 20, unflushed << 20));
  }
}
