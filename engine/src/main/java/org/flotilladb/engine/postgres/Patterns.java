package org.flotilladb.engine.postgres;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.sql.SQLException;
import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoField;
import java.time.temporal.IsoFields;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The patterns of {@code to_char}, {@code to_date} and {@code to_timestamp}. One that is not known is refused. Stateless. */
final class Patterns {
    /** Each keyword of PostgreSQL is here, because all other characters are copied. A longer one comes before its beginning. */
    private static final String KEYWORDS =
            "A\\.[DM]\\.|P\\.M\\.|B\\.C\\.|A[DM]|PM|BC|CC|DAY|DDD|DD|DY|FF[1-6]|FX|HH24|HH12|HH|IDDD|ID|IW|"
                    + "IY{0,3}|J|MI|MM|MONTH|MON|MS|OF|Q|RM|SSSSS?|SS|TZ[HM]?|US|WW?|Y,YYY|Y{1,4}";

    private static final Pattern PART =
            Pattern.compile("(?s)\"(?<quoted>[^\"\\\\]*)\"|(?<prefix>FM|fm|TM|tm)?(?<keyword>Day|Dy|Month|Mon|"
                    + KEYWORDS + "|" + KEYWORDS.toLowerCase(Locale.ROOT)
                    + "|D|d)(?<suffix>TH|th|SP)?|(?<refused>[\"\\\\]|FM|fm|TM|tm)|.");

    private static final Pattern NUMBER = Pattern.compile("(FM|fm)?([09][09,G]*)(?:([.D])([09]+))?");

    private static final Map<String, ChronoField> PARSED = Map.of(
            "YYYY", ChronoField.YEAR,
            "MM", ChronoField.MONTH_OF_YEAR,
            "DD", ChronoField.DAY_OF_MONTH,
            "HH24", ChronoField.HOUR_OF_DAY,
            "MI", ChronoField.MINUTE_OF_HOUR,
            "SS", ChronoField.SECOND_OF_MINUTE);

    private Patterns() {}

    static String format(OffsetDateTime value, String pattern) throws SQLException {
        TimeFields.commonEra(value.toLocalDate());
        StringBuilder text = new StringBuilder();
        for (Matcher part = PART.matcher(pattern); part.find(); ) {
            String keyword = part.group("keyword");
            if (part.group("refused") != null
                    || part.group("suffix") != null
                    || "tm".equalsIgnoreCase(part.group("prefix"))) {
                throw refusal(part.group());
            }
            text.append(keyword != null ? field(value, keyword, part.group("prefix") == null) : literal(part));
        }
        return text.toString();
    }

    private static String literal(Matcher part) {
        return Objects.requireNonNullElse(part.group("quoted"), part.group());
    }

    private static String field(OffsetDateTime value, String keyword, boolean pads) throws SQLException {
        String upper = keyword.toUpperCase(Locale.ROOT);
        int digits = pads ? upper.length() : 0;
        int two = pads ? 2 : 0;
        return switch (upper) {
            case "YYYY" -> TimeText.padded(value.getYear(), digits);
            case "YY" -> TimeText.padded(value.getYear() % 100, digits);
            case "IYYY" -> TimeText.padded(value.get(IsoFields.WEEK_BASED_YEAR), digits);
            case "Q" -> TimeText.padded(value.get(IsoFields.QUARTER_OF_YEAR), digits);
            case "MM" -> TimeText.padded(value.getMonthValue(), digits);
            case "IW" -> TimeText.padded(value.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR), digits);
            case "WW" -> TimeText.padded(value.get(ChronoField.ALIGNED_WEEK_OF_YEAR), digits);
            case "W" -> TimeText.padded(value.get(ChronoField.ALIGNED_WEEK_OF_MONTH), digits);
            case "DDD" -> TimeText.padded(value.getDayOfYear(), digits);
            case "DD" -> TimeText.padded(value.getDayOfMonth(), digits);
            case "D" -> TimeText.padded(value.getDayOfWeek().getValue() % 7 + 1, digits);
            case "ID" -> TimeText.padded(value.getDayOfWeek().getValue(), 0);
            case "HH24" -> TimeText.padded(value.getHour(), two);
            case "HH", "HH12" -> TimeText.padded(value.get(ChronoField.CLOCK_HOUR_OF_AMPM), two);
            case "MI" -> TimeText.padded(value.getMinute(), digits);
            case "SS" -> TimeText.padded(value.getSecond(), digits);
            case "MS", "FF3" -> TimeText.padded(value.get(ChronoField.MILLI_OF_SECOND), 3);
            case "US", "FF6" -> TimeText.padded(value.get(ChronoField.MICRO_OF_SECOND), 6);
            case "AM", "PM" -> cased(value.getHour() < 12 ? "AM" : "PM", keyword);
            case "MON" -> cased(value.getMonth().name().substring(0, 3), keyword);
            case "DY" -> cased(value.getDayOfWeek().name().substring(0, 3), keyword);
            case "MONTH", "DAY" -> {
                String name = upper.equals("DAY")
                        ? value.getDayOfWeek().name()
                        : value.getMonth().name();
                yield cased(name, keyword) + " ".repeat(pads ? 9 - name.length() : 0);
            }
            default -> {
                if (!keyword.equals("OF") || !pads || value.getOffset().getTotalSeconds() % 60 != 0) {
                    throw refusal(keyword);
                }
                yield TimeText.offset(value.getOffset());
            }
        };
    }

    private static String cased(String upper, String keyword) {
        int capitals = Character.isUpperCase(keyword.charAt(1))
                ? upper.length()
                : Character.isUpperCase(keyword.charAt(0)) ? 1 : 0;
        return upper.substring(0, capitals) + upper.substring(capitals).toLowerCase(Locale.ROOT);
    }

    /** PostgreSQL also accepts texts that do not fit the pattern exactly. They are refused here. */
    static LocalDateTime parse(String text, String pattern) throws SQLException {
        Map<ChronoField, Integer> fields = new EnumMap<>(ChronoField.class);
        int at = 0;
        for (Matcher part = PART.matcher(pattern); part.find(); ) {
            ChronoField field = PARSED.get(part.group().toUpperCase(Locale.ROOT));
            int end = at + (field == null ? literal(part).length() : field == ChronoField.YEAR ? 4 : 2);
            String found = text.substring(at, Math.min(end, text.length()));
            if (field == null && (part.group("keyword") != null || part.group("refused") != null)) {
                throw refusal(part.group());
            } else if (end > text.length() || !(field == null ? found.equals(literal(part)) : found.matches("\\d+"))) {
                throw new DateTimeException("a text does not fit the pattern " + pattern);
            } else if (field != null) {
                fields.put(field, Integer.parseInt(found));
            }
            at = end;
        }
        if (at < text.length() || fields.getOrDefault(ChronoField.YEAR, 0) == 0) {
            throw new DateTimeException("a text has no year, or does not fit the pattern " + pattern);
        }
        return LocalDateTime.of(
                fields.getOrDefault(ChronoField.YEAR, 0),
                fields.getOrDefault(ChronoField.MONTH_OF_YEAR, 1),
                fields.getOrDefault(ChronoField.DAY_OF_MONTH, 1),
                fields.getOrDefault(ChronoField.HOUR_OF_DAY, 0),
                fields.getOrDefault(ChronoField.MINUTE_OF_HOUR, 0),
                fields.getOrDefault(ChronoField.SECOND_OF_MINUTE, 0));
    }

    /** A 0 forces its digit and those between it and the point. The sign takes one more place. */
    static String format(BigDecimal value, String pattern) throws SQLException {
        Matcher parts = NUMBER.matcher(pattern);
        if (!parts.matches()) {
            throw refusal(pattern);
        }
        String places = parts.group(2).replace('G', ',');
        String decimals = Objects.requireNonNullElse(parts.group(4), "");
        BigDecimal rounded = value.setScale(decimals.length(), RoundingMode.HALF_UP);
        String whole = rounded.abs().toBigInteger().toString();
        boolean isSmall = whole.equals("0") && !decimals.isEmpty() && !places.contains("0");
        int forced = places.contains("0")
                ? places.substring(places.indexOf('0')).replace(",", "").length()
                : 0;
        String digits = isSmall ? "" : "0".repeat(Math.max(0, forced - whole.length())) + whole;
        if (digits.length() > places.replace(",", "").length() || places.endsWith(",")) {
            throw refusal(pattern + " for " + rounded);
        }
        StringBuilder text = new StringBuilder();
        for (int place = places.length() - 1, digit = digits.length(); digit > 0; place--) {
            text.append(places.charAt(place) == ',' ? ',' : digits.charAt(--digit));
        }
        text.append(rounded.signum() < 0 ? "-" : "").reverse();
        String plain = rounded.toPlainString();
        String fraction = decimals.isEmpty() ? "" : plain.substring(plain.indexOf('.'));
        if (parts.group(1) == null) {
            return " ".repeat(places.length() + 1 - text.length()) + text + fraction;
        }
        int kept = fraction.length();
        while (kept > decimals.lastIndexOf('0') + 2 && fraction.charAt(kept - 1) == '0') {
            kept--;
        }
        return text + (isSmall && kept == 1 ? "0" : "") + fraction.substring(0, kept);
    }

    private static SQLException refusal(String part) {
        return PgFunctions.unsupported(
                "The pattern " + part, "use one such as YYYY-MM-DD HH24:MI:SS or FM999,990.00, or extract()");
    }
}
