package org.outboxconnect.records.internal.header;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.testing.JsonTexts;

class JsonReaderTest {

  @Test
  void should_hand_out_text_unescaped_and_other_values_as_they_stand() throws Exception {
    String json =
        """
        { "s" : "a\\"\\\\\\/\\b\\f\\n\\r\\t\\u00e4\\ud83d\\ude80", "n" : -1.10e+5 ,"t":true,
          "x":null, "a" : [ 1, {"b" : [ ]} ] , "o":{"k":"}"}, "\\u006b":"" }
        """;

    assertThat(members(json))
        .containsExactly(
            entry("s", "a\"\\/\b\f\n\r\tä🚀"),
            entry("n", "-1.10e+5"),
            entry("t", "true"),
            entry("x", null),
            entry("a", "[ 1, {\"b\" : [ ]} ]"),
            entry("o", "{\"k\":\"}\"}"),
            entry("k", ""));
  }

  @Test
  void should_hand_out_each_when_a_name_comes_twice() throws Exception {
    List<String> values = new ArrayList<>();

    JsonReader.members("{\"a\": 1, \"a\": 2}", (name, value) -> values.add(value));

    assertThat(values).containsExactly("1", "2");
  }

  @Test
  void should_give_the_same_result_when_a_text_is_read_again() throws Exception {
    String valid = "{\"a\": 1, \"b\": null}";
    String truncated = "{\"c\": 1, ";

    for (int i = 0; i < 2; i++) {
      assertThat(members(valid)).containsExactly(entry("a", "1"), entry("b", null));
      assertThatThrownBy(() -> members(truncated)).isInstanceOf(JsonSyntaxException.class);
    }
    assertThat(members("{\"d\": 2}")).containsExactly(entry("d", "2"));
  }

  @Test
  void should_need_no_stack_when_values_are_nested_very_deep() throws Exception {
    String deep = "[{\"a\":".repeat(200_000) + "1" + "}]".repeat(200_000);

    assertThat(members("{\"deep\":" + deep + "}")).containsEntry("deep", deep);
  }

  @Test
  void should_agree_with_the_parser_when_any_character_of_plain_headers_changes() {
    String plain = "{\"a\": \"b, c\", \"\": \"\", \"a\": \"ä🚀}\"}";
    assertThat(PlainMembers.matches(plain)).isTrue();

    for (int at = 0; at < plain.length(); at++) {
      for (String letter : List.of("", "\"", "\\", "\n", " ", ",", ":", "{", "}", "x")) {
        for (int removed = 0; removed < 2; removed++) {
          String text = plain.substring(0, at) + letter + plain.substring(at + removed);

          // A leading space sends a text to the parser.
          assertThat(outcome(text)).as(text).isEqualTo(outcome(" " + text));
        }
      }
    }
  }

  private static List<String> outcome(String text) {
    List<String> members = new ArrayList<>();
    try {
      JsonReader.members(text, (name, value) -> members.add(name + "=" + value));
      return List.copyOf(members);
    } catch (JsonSyntaxException invalid) {
      return List.of("invalid");
    }
  }

  @Test
  void should_refuse_a_value_when_it_is_nested_beyond_the_limit() {
    int levels = JsonReader.MAX_DEPTH + 1;

    assertThatThrownBy(() -> members("{\"a\":" + "[".repeat(levels) + "]".repeat(levels) + "}"))
        .isInstanceOf(JsonSyntaxException.class);
  }

  @Test
  void should_keep_unpaired_surrogates_and_nul_in_names_and_values() throws Exception {
    String nested = "{\"\\uD83Dx\": \"\\udc00\\u0000\\ud83d\\ude80\"}";
    String json =
        "{\"\\ud83d\": \"\\udc00\", \"\\u0000\": \"a\\u0000\", \"\\\\ud\": \"\ud83d\", \"n\": %s}";

    assertThat(members(json.formatted(nested)))
        .containsExactly(
            entry("\ud83d", "\udc00"),
            entry("\0", "a\0"),
            entry("\\ud", "\ud83d"),
            entry("n", nested));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-0", "-0.0", "1.10", "1E+05", "1e400", "0e-0", "9007199254740993"})
  void should_keep_the_text_of_a_number(String number) throws Exception {
    assertThat(members("{\"a\":%1$s,\"b\":[%1$s]}".formatted(number)))
        .containsExactly(entry("a", number), entry("b", "[" + number + "]"));
  }

  @Test
  void should_keep_values_when_they_exceed_the_default_limits_of_jackson() throws Exception {
    String name = "n".repeat(60_000);
    String number = "7".repeat(150_000) + "." + "1".repeat(20_000);
    String text = "t".repeat(20_000_001);

    Map<String, String> members = members("{\"%s\":%s,\"s\":\"%s\"}".formatted(name, number, text));

    assertThat(members.equals(Map.of(name, number, "s", text))).isTrue();
  }

  /** Jackson reads a text of more than 32,768 characters in blocks of 4,000. */
  @ParameterizedTest
  @ValueSource(strings = {"k", "\\ud83d"})
  void should_cut_out_each_value_wherever_a_block_of_a_long_text_ends(String name)
      throws Exception {
    List<String> values =
        List.of("-0", "1.5E+3", "true", "null", "\"a\\n\"", "[ 1,\r\n{\"a\": 1, \"a\": 2} ]", "{}");
    StringBuilder rest = new StringBuilder();
    Map<String, String> expected = new LinkedHashMap<>();
    for (String value : values) {
      rest.append(", \"%s%d\" : %s ".formatted(name, expected.size(), value));
      expected.put((name.equals("k") ? name : "\ud83d") + expected.size(), value);
    }

    for (int padding = 35_750; padding < 36_000; padding++) {
      String json = "{\"p\":\"" + "x".repeat(padding) + "\"" + rest + "}";

      assertThat(JsonReader.slices(json, 2))
          .hasSize(values.size() + 1)
          .containsAllEntriesOf(expected);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"{\"a\":\"\\u00\u01311\"}", "{\"\\ud83d\":\"secret\\x\"}", "{\"a\":[1,"})
  void should_refuse_a_malformed_escape_or_end_without_quoting_the_text(String text) {
    assertThatThrownBy(() -> members(text))
        .isInstanceOf(JsonSyntaxException.class)
        .hasMessageMatching("invalid JSON at character \\d+ of \\d+")
        .hasNoCause();
  }

  @Test
  void should_read_back_every_character_that_was_written() throws Exception {
    StringBuilder all = new StringBuilder();
    for (int unit = 0; unit <= Character.MAX_VALUE; unit++) {
      all.append((char) unit);
    }
    StringBuilder json = JsonStrings.string(new StringBuilder("{\"a\":"), all.toString());
    JsonStrings.array(json.append(",\"b\":"), Arrays.asList("\"", null)).append('}');

    assertThat(members(json.toString()))
        .containsExactly(entry("a", all.toString()), entry("b", "[\"\\\"\",null]"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"{}", " { } ", "[]", "[{\"a\":1}]", "null", "\"x\"", "1", "-0.0e-1", "true"})
  void should_hand_out_nothing_when_there_is_no_member(String json) throws Exception {
    assertThat(members(json)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " ",
        "{",
        "}",
        "{\"a\"}",
        "{\"a\":}",
        "{\"a\":1,}",
        "{,}",
        "{a:1}",
        "{\"a\":1 \"b\":2}",
        "{\"a\":1}}",
        "{}x",
        "[1,]",
        "[,1]",
        "[1 2]",
        "[}",
        "{\"a\":[1}",
        "{\"a\":[{]}}",
        "\"",
        "\"\\",
        "\"\\x\"",
        "\"\\u12\"",
        "\"\\u12g4\"",
        "\"\\u\uff11234\"",
        "\"a\nb\"",
        "01",
        "+1",
        "1.",
        ".5",
        "-",
        "1e",
        "1e+",
        "tru",
        "nul",
        "NaN",
        "'a'",
        "\u00a0{}",
        "{\"a\":{\"b\"}}",
        "{\"a\":{1:2}}"
      })
  void should_refuse_a_text_when_it_is_no_json(String text) {
    assertThat(JsonTexts.read(text)).as("Jackson agrees").isEmpty();
    assertThatThrownBy(() -> members(text)).isInstanceOf(JsonSyntaxException.class);
  }

  @Test
  void should_say_where_but_not_what_when_a_text_is_no_json() {
    assertThatThrownBy(() -> members("{\"secret\": hunter2}"))
        .hasMessage("invalid JSON at character 18 of 19");
  }

  /** The members in the order of the text; of two with one name the last stays. */
  static Map<String, String> members(String json) throws JsonSyntaxException {
    Map<String, String> members = new LinkedHashMap<>();
    JsonReader.members(json, members::put);
    return members;
  }
}
