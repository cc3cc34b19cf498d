package org.flotilladb.driver;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads the value of a setting in each spelling that H2 accepts. H2 passes most settings to SET, so its URLs have literals of SQL. Stateless. */
final class UrlValues {
    private static final Set<String> ON = Set.of("TRUE", "T", "ON", "YES", "Y");
    private static final Set<String> OFF = Set.of("FALSE", "F", "OFF", "NO", "N");
    private static final Map<String, Integer> RADIXES = Map.of("0X", 16, "#", 16, "0O", 8, "0B", 2);

    private UrlValues() {}

    /** Returns the value in upper case, without blanks and quotes around it. */
    static String word(String value) {
        String plain = value.trim();
        boolean isQuoted = plain.length() > 1 && plain.startsWith("'") && plain.endsWith("'");
        return (isQuoted ? plain.substring(1, plain.length() - 1).trim() : plain).toUpperCase(Locale.ROOT);
    }

    /** H2 takes each number but 0 for TRUE. */
    static Optional<Boolean> flag(String value) {
        String word = word(value);
        return ON.contains(word) || OFF.contains(word)
                ? Optional.of(ON.contains(word))
                : number(word).map(number -> number != 0);
    }

    /** Reads a whole number, such as 60000, 60_000, 6e4, 0xEA60 or 60*1000. */
    static Optional<Long> number(String value) {
        try {
            long product = 1;
            for (String factor : word(value).split("\\*", -1)) {
                product = Math.multiplyExact(product, literal(factor.trim().replaceAll("(?<=\\w)_(?=\\w)", "")));
            }
            return Optional.of(product);
        } catch (NumberFormatException | ArithmeticException e) {
            return Optional.empty();
        }
    }

    private static long literal(String text) {
        for (Map.Entry<String, Integer> radix : RADIXES.entrySet()) {
            if (text.startsWith(radix.getKey())) {
                return Long.parseLong(text.substring(radix.getKey().length()), radix.getValue());
            }
        }
        return new BigDecimal(text.endsWith("L") ? text.substring(0, text.length() - 1) : text).longValueExact();
    }
}
