package org.flotilladb.postgres.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.engine.postgres.ScalarText;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** The table {@code meanings.txt}: PostgreSQL's types, casts, operators and functions, with their translations. Immutable. */
final class Meanings {
    /** Where a cast applies. Each includes those before it. */
    enum Occasion {
        IMPLICIT,
        ASSIGNED,
        EXPLICIT
    }

    /**
     * @param arguments names of types, or of the kinds that the table explains
     * @param result null if it is refused
     * @param text the translation or the alternative; empty for a cast of H2
     */
    record Meaning(
            String name, List<String> arguments, @Nullable String result, String text) {
        boolean takes(int count) {
            return count == arguments.size()
                    || (count > arguments.size()
                            && !arguments.isEmpty()
                            && arguments.getLast().endsWith("..."));
        }

        String argument(int index) {
            return arguments
                    .get(Math.min(index, arguments.size() - 1))
                    .replace("...", "")
                    .replace("=", "");
        }
    }

    private static final Pattern LINE =
            Pattern.compile("\\\\?([^ (]+)(?:\\(([^)]*)\\))?(?: ([\\w\\[\\]]+))?(?: [=!] (.*))?");
    private static final Map<String, List<String>> VARIABLES = new HashMap<>();
    private static final Map<String, PgType> TYPES = new HashMap<>();
    private static final Map<String, String> REFUSED_TYPES = new HashMap<>();
    private static final Map<List<String>, Meaning> CASTS = new HashMap<>();
    private static final Map<String, Map<List<String>, Meaning>> CALLS = new HashMap<>();
    private static final Map<String, String> ALTERNATIVES = new HashMap<>();

    static {
        try (InputStream table = Objects.requireNonNull(Meanings.class.getResourceAsStream("meanings.txt"))) {
            new String(table.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .forEach(Meanings::read);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Meanings() {}

    private static void read(String line) {
        List<String> words = List.of(line.split(" ", 3));
        if (words.getFirst().equals("let")) {
            VARIABLES.put(words.get(1), List.of(words.get(2).split(" ")));
        } else if (words.getFirst().equals("type") && line.contains(" ! ")) {
            List<String> parts = List.of(line.substring("type ".length()).split(" ! "));
            Stream.of(parts.getFirst().split(",")).forEach(name -> REFUSED_TYPES.put(name, parts.getLast()));
        } else if (words.getFirst().equals("type")) {
            Stream.of(words.get(2).split(","))
                    .forEach(name -> TYPES.put(name, type(words.get(1)).element()));
        } else {
            Matcher parts = LINE.matcher(line);
            ScalarText.require(parts.matches());
            for (String name : parts.group(1).split(",", -1)) {
                CALLS.putIfAbsent(name, new LinkedHashMap<>());
                if (parts.group(2) == null) {
                    ALTERNATIVES.put(name, parts.group(4));
                } else {
                    List<String> arguments = parts.group(2).isEmpty()
                            ? List.of()
                            : List.of(parts.group(2).split(", "));
                    add(new Meaning(name, arguments, parts.group(3), Objects.requireNonNullElse(parts.group(4), "")));
                }
            }
        }
    }

    private static void add(Meaning line) {
        String result = Objects.requireNonNullElse(line.result(), "");
        for (Map.Entry<String, List<String>> variable : VARIABLES.entrySet()) {
            String letter = variable.getKey();
            if (result.contains(letter) || line.arguments().stream().anyMatch(each -> each.contains(letter))) {
                variable.getValue()
                        .forEach(type -> add(new Meaning(
                                line.name(),
                                line.arguments().stream()
                                        .map(each -> each.replace(letter, type))
                                        .toList(),
                                line.result() == null ? null : result.replace(letter, type),
                                line.text().replace("$" + letter, type.toUpperCase(Locale.ROOT)))));
                return;
            }
        }
        if (Set.of("implicit", "assigned", "explicit").contains(line.name())) {
            CASTS.put(List.of(line.arguments().getFirst(), result), line);
        } else {
            Objects.requireNonNull(CALLS.get(line.name())).put(line.arguments(), line);
        }
    }

    /** @param name as in the table, such as {@code int4[]} */
    static WireType type(String name) {
        return new WireType(PgType.valueOf(name.replace("[]", "").toUpperCase(Locale.ROOT)), name.endsWith("[]"));
    }

    static String name(WireType type) {
        return NameRules.lower(type.element().name()) + (type.isArray() ? "[]" : "");
    }

    /** Returns null for a name that PostgreSQL does not have. */
    static @Nullable PgType typeWritten(String name) throws PgException {
        if (REFUSED_TYPES.containsKey(name)) {
            throw PgException.unsupported("the type " + name, REFUSED_TYPES.get(name));
        }
        return TYPES.get(name);
    }

    static boolean isType(String name) {
        return TYPES.containsKey(name) || REFUSED_TYPES.containsKey(name);
    }

    /** Returns null if there is none. An array has only those casts of its elements that H2 applies. */
    static @Nullable String cast(WireType from, WireType to, Occasion occasion) {
        if (from.equals(to)) {
            return "$1";
        }
        Meaning cast =
                from.isArray() != to.isArray() ? null : CASTS.get(List.of(name(from.scalar()), name(to.scalar())));
        if (cast == null
                || Occasion.valueOf(cast.name().toUpperCase(Locale.ROOT)).compareTo(occasion) > 0) {
            return null;
        }
        return !from.isArray() || cast.text().isEmpty() || cast.text().equals("$1") ? cast.text() : null;
    }

    static boolean converts(WireType from, WireType to) {
        return cast(from, to, Occasion.IMPLICIT) != null;
    }

    static boolean has(String name) {
        return CALLS.containsKey(name);
    }

    static boolean isAggregate(String name) {
        return CALLS.getOrDefault(name, Map.of()).values().stream()
                .anyMatch(each -> each.text().contains("{"));
    }

    /** Chooses as PostgreSQL does: the most exact types, then the most preferred ones, and text for an argument without a type. */
    static Meaning choose(String name, List<Term> arguments) throws PgException {
        boolean isOperator = !Character.isLetter(name.charAt(0));
        List<Meaning> best = new ArrayList<>();
        int bestScore = -1;
        for (Meaning meaning : CALLS.getOrDefault(name, Map.of()).values()) {
            int score = meaning.takes(arguments.size()) ? score(meaning, arguments, isOperator) : -1;
            if (score > bestScore) {
                best.clear();
                bestScore = score;
            }
            if (score == bestScore && score >= 0) {
                best.add(meaning);
            }
        }
        if (best.size() == 1 && best.getFirst().result() != null) {
            return best.getFirst();
        }
        String call = (isOperator ? "the operator " : "")
                + name
                + arguments.stream().map(Term::typeName).collect(Collectors.joining(", ", "(", ")"));
        if (best.size() > 1) {
            throw new PgException("42725", call + " is not unique: add a cast");
        }
        throw PgException.unsupported(
                call,
                best.isEmpty()
                        ? ALTERNATIVES.getOrDefault(name, "cast its arguments to other types")
                        : best.getFirst().text());
    }

    /** Negative if the arguments do not fit. */
    private static int score(Meaning meaning, List<Term> arguments, boolean isOperator) {
        int score = 0;
        for (int i = 0; i < arguments.size(); i++) {
            String wanted = meaning.argument(i);
            WireType given = arguments.get(i).type();
            // Beside an operator, an argument without a type first tries that of the other.
            WireType other =
                    isOperator && arguments.size() == 2 ? arguments.get(1 - i).type() : null;
            boolean isSame = other != null
                    && meaning.argument(1 - i).equals(wanted)
                    && name(other).equals(wanted);
            int points = switch (wanted) {
                case "raw", "shown" -> 0;
                case "any" -> given != null && given.isArray() ? -1 : 0;
                case "T" -> given == null ? 1 : 500;
                case "T[]" ->
                    given == null
                            ? (isOperator && (other == null || !other.isArray()) ? -1 : 2)
                            : given.isArray() ? 600 : -1;
                default -> {
                    int preference = Set.of("text", "float8", "timestamptz").contains(wanted) ? 100 : 0;
                    if (given == null) {
                        yield isSame ? 10_000 : wanted.equals("text") ? 10 : 2 + preference / 100;
                    }
                    yield name(given).equals(wanted) ? 1000 : converts(given, type(wanted)) ? 2 + preference : -1;
                }
            };
            if (points < 0 || (points < 1000 && meaning.arguments().contains("=" + wanted))) {
                return -1;
            }
            score += points;
        }
        return score;
    }
}
