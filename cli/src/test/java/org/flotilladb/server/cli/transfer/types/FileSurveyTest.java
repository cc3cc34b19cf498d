package org.flotilladb.server.cli.transfer.types;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Collectors;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.transfer.format.ReadOptions;
import org.flotilladb.server.cli.transfer.format.RowFile;
import org.flotilladb.server.cli.transfer.format.SourceFile;
import org.flotilladb.server.cli.transfer.format.SourceRow;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FileSurveyTest {
    @TempDir
    Path directory;

    private FileSurvey survey(List<String> values) throws IOException {
        return survey(values.stream().map(value -> '"' + value + "\"\n").collect(Collectors.joining("", "c\n", "")));
    }

    private FileSurvey survey(String text) throws IOException {
        try (SourceFile file = SourceFile.of(
                Files.writeString(directory.resolve("t.csv"), text).toString())) {
            return new FileSurvey(new RowFile(file, new ReadOptions()), new NotationOptions(), () -> true, rows -> {});
        }
    }

    private List<Object> converted(List<String> values) throws IOException {
        FileSurvey survey = survey(values);
        String type = TableColumn.planned("c", survey.type(0).sql()).type();
        ValueConverter converter = new ValueConverter(
                survey, 0, new TableColumn("c", type, 38, 6, List.of(), false, false, false), other -> false);
        return values.stream()
                .map(value -> converter.convert(value, SourceRow.Kind.FIELD))
                .toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            1 & -9223372036854775808          | BIGINT
            1 & 9223372036854775808           | NUMERIC(38, 0)
            1 & 2.125 & 1e-05                 | NUMERIC(38, 5)
            1.5e300                           | DECFLOAT
            1,234 & 1,234,567                 | BIGINT
            1 & 007                           | VARCHAR
            +4930123456                       | VARCHAR
            12E3                              | VARCHAR
            192.168.100.200                   | VARCHAR
            1.5 & 1,5                         | VARCHAR
            TRUE & false                      | BOOLEAN
            TRUE & true                       | VARCHAR
            1.1 & 1.10                        | VARCHAR
            1 & 1.0                           | VARCHAR
            1.50 & 2.25 & 3.00                | NUMERIC(38, 2)
            1.0 & 2.25 & 1.0E-5               | NUMERIC(38, 6)
            1000 & 1e+3                       | VARCHAR
            1234567 & 1,234,567               | VARCHAR
            +1.5 & 1.5                        | VARCHAR
            +1.5 & -1.5                       | NUMERIC(38, 1)
            .5 & 0.5                          | VARCHAR
            0 & -0                            | VARCHAR
            1.2.2024 & 1.02.2024              | VARCHAR
            2024-01-31 & 2024-01-31 00:00     | VARCHAR
            9.2.2024 & 10.12.2024             | DATE
            2024-01-31 & 1 Feb 2024           | VARCHAR
            2024-01-31 & 2024-02-30           | VARCHAR
            31/01/2024 & 01/31/2024           | VARCHAR
            31.01.24                          | VARCHAR
            1/30/2024 & 1/31/2024 1:05 PM     | TIMESTAMP(6)
            2024-01-31T10:00:00.123456789Z    | TIMESTAMP(9) WITH TIME ZONE
            2024-01-31 & 2024-01-31T10:00Z    | VARCHAR
            10:00:01                          | TIME(6)
            """)
    void typeHoldsAllValues(String values, String type) throws IOException {
        assertEquals(type, survey(List.of(values.split(" & ", -1))).type(0).sql());
    }

    @Test
    void differentTextsOfATypedColumnAreDifferentNumbers() throws IOException {
        long seed = Long.getLong("flotilla.seed", 1);
        Random random = new Random(seed);
        List<String> formats = List.of("%.0f", "%.1f", "%.2f", "%,.1f", "%+.1f", "%.1e", "%.2e", "%s");
        for (int round = 0; round < 300; round++) {
            double number = List.of(0.0, -0.0, 0.5, 0.00001, 2.0, 1500.0, 2e7).get(random.nextInt(7));
            List<String> texts = random.ints(2, 0, formats.size())
                    .mapToObj(i -> String.format(Locale.ROOT, formats.get(i), number))
                    .distinct()
                    .toList();
            if (!survey(texts).type(0).sql().equals("VARCHAR")) {
                long numbers = texts.stream()
                        .map(text -> new BigDecimal(text.replace(",", "")).stripTrailingZeros())
                        .distinct()
                        .count();
                assertEquals(texts.size(), numbers, texts + ", seed " + seed);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            171.555.019;x & 30.555.019;y      | VARCHAR
            171.555.019;1,5 & 172.555.019;2,5 | VARCHAR
            171.555.019;1,5 & 30.555.019;2,5  | BIGINT
            171.555.019;x & 5.019;y           | BIGINT
            """)
    void digitsWithSeveralPointsStayTextIfTheyMayBeCodes(String rows, String type) throws IOException {
        assertEquals(type, survey("a;b\n" + rows.replace(" & ", "\n")).type(0).sql());
    }

    @Test
    void lastRowDecidesTheType() throws IOException {
        List<String> values = new ArrayList<>(Collections.nCopies(5000, "1"));
        values.add("n/a");
        assertEquals(
                new FileSurvey.ChosenType("VARCHAR", "text, because line 5002 has 'n/a'"),
                survey(values).type(0));
    }

    @Test
    void ambiguousNumberNeedsAnOption() throws IOException {
        FileSurvey survey = survey(List.of("12", "1,234"));
        assertTrue(assertThrows(CliException.class, () -> survey.type(0))
                .getMessage()
                .contains("--decimal"));
    }

    @Test
    void valuesAreTheSameInEachNotation() throws IOException {
        long seed = Long.getLong("flotilla.seed", 1);
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        for (Locale locale : List.of(Locale.US, Locale.GERMANY, Locale.FRANCE, Locale.forLanguageTag("de-CH"))) {
            List<BigDecimal> numbers = random.longs(200)
                    .mapToObj(bits -> BigDecimal.valueOf(bits >> random.nextInt(64), 2))
                    .toList();
            assertEquals(
                    numbers,
                    converted(numbers.stream()
                            .map(each -> String.format(locale, "%,.2f", each))
                            .toList()),
                    locale + ", seed " + seed);
        }
        for (String pattern : List.of("uuuu/M/d", "d.M.uuuu", "dd/MM/uuuu", "M/d/uuuu", "d-MMM-uuuu", "MMMM d, uuuu")) {
            List<LocalDate> dates = random.longs(200, -100_000, 100_000)
                    .mapToObj(LocalDate::ofEpochDay)
                    .toList();
            DateTimeFormatter format = DateTimeFormatter.ofPattern(pattern, Locale.US);
            assertEquals(dates, converted(dates.stream().map(format::format).toList()), pattern + ", seed " + seed);
        }
    }

    @Test
    void detectorsAcceptAnyText() {
        long seed = Long.getLong("flotilla.seed", 1);
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        List<String> parts =
                List.of("0", "1", "12", "000", "2024", ".", ",", "-", "+", "/", ":", " ", "e", "T", "Z", "Jan");
        for (int round = 0; round < 20_000; round++) {
            String text = random.ints(1 + random.nextInt(9), 0, parts.size())
                    .mapToObj(parts::get)
                    .collect(Collectors.joining());
            ColumnProfile profile = new ColumnProfile();
            profile.add(1, text, SourceRow.Kind.FIELD, true);
            assertTrue(profile.hasValues(), text + ", seed " + seed);
        }
    }
}
