package org.outboxconnect.storeadmin.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StoreUrlTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          mysql://me:p%40s+s@db:3306/shop?sslMode=REQUIRED | mysql://db:3306/shop?sslMode=REQUIRED | p@s+s | mysql://me@db:3306/shop?sslMode=REQUIRED
          mysql://me:p@s@db/shop | mysql://db/shop | p@s | mysql://me@db/shop
          jdbc:mysql://db/shop?user=me&password=p%26s&a=b | jdbc:mysql://db/shop?a=b | p&s | jdbc:mysql://db/shop?a=b&user=me
          jdbc:mariadb://db/shop?password=p@%s&user=me | jdbc:mariadb://db/shop | p@%s | jdbc:mariadb://db/shop?user=me
          jdbc:h2:mem:shop;USER=me;PASSWORD=p&s;MODE=MySQL | jdbc:h2:mem:shop;MODE=MySQL | p&s | jdbc:h2:mem:shop;MODE=MySQL;user=me
          mysql://me@db/shop?keyStorePassword=x | mysql://db/shop?keyStorePassword=x | | mysql://me@db/shop
          """)
  void should_separate_the_login(String text, String url, String password, String printed) {
    StoreUrl parsed = StoreUrl.parse(text, null, null);

    assertThat(parsed).isEqualTo(new StoreUrl(url, "me", password));
    assertThat(parsed.withoutPassword()).isEqualTo(printed);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mysql://me:hun/ter@db/shop",
        "mysql://me:hun%ter@db/shop",
        "mysql://me:hun?ter@db/shop",
        "mysql://db/shop,password=hun"
      })
  void should_refuse_without_quoting_what_may_be_a_password(String text) {
    assertThatThrownBy(() -> StoreUrl.parse(text, null, null))
        .hasMessageContaining("malformed")
        .hasMessageNotContaining("hun")
        .hasNoCause();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "postgres://db/shop",
        "postgresql://db",
        "jdbc:postgresql:shop",
        "db:5432/shop",
        "host=db"
      })
  void should_leave_other_text_to_postgresql(String text) {
    assertThat(StoreUrl.isStoreUrl(text)).isFalse();
  }
}
