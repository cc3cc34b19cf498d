package org.flotilladb.engine.postgres;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.h2.message.DbException;
import org.jspecify.annotations.Nullable;

/** A regular expression of PostgreSQL, run by Java. What the two read differently is translated or refused. Immutable. */
final class PosixRegex {
    private static final int MAX_KEPT = 64;
    private static final Map<List<String>, PosixRegex> KEPT = new ConcurrentHashMap<>();

    private static final Map<String, String> CLASSES = Map.of(
            "alpha", "\\p{Alpha}",
            "digit", "0-9",
            "alnum", "\\p{Alpha}0-9",
            "upper", "\\p{Upper}",
            "lower", "\\p{Lower}",
            "space", "\\s",
            "xdigit", "0-9a-fA-F");

    private static final Map<String, String> ESCAPES = Map.of(
            "d",
            "[0-9]",
            "D",
            "[^0-9]",
            "w",
            "[\\p{Alpha}0-9_]",
            "W",
            "[^\\p{Alpha}0-9_]",
            "s",
            "\\s",
            "S",
            "\\S",
            "n",
            "\\n",
            "r",
            "\\r",
            "t",
            "\\t");

    private static final Pattern PART = Pattern.compile(
            "(?s)\\\\(?<escape>.)|\\[(?<not>\\^?)(?<set>]?(?:\\[:\\w+:]|\\\\.|[^]])*+)]|(?<count>(?:[*+?]|\\{\\d+(?:,\\d*)?})[?+]?)|\\(\\?.|.");

    private static final Pattern MEMBER = Pattern.compile("(?s)\\\\(?<escape>.)|\\[:(?<class>\\w+):]|\\[[.=]|.");

    private final Pattern pattern;

    /** PostgreSQL takes the longest match, and Java the first that it finds. Only a choice can make them differ. */
    private boolean hasChoice;

    private boolean isReluctant;

    private PosixRegex(String regex, String flags) throws SQLException {
        if (!flags.matches("[gic]*")) {
            throw refusal("the flags " + flags);
        }
        StringBuilder java = new StringBuilder();
        String previous = "";
        for (Matcher part = PART.matcher(regex); part.find(); previous = part.group()) {
            String text = part.group();
            boolean isCount = part.group("count") != null;
            hasChoice |= text.equals("|") || (isCount && previous.equals(")"));
            isReluctant |= isCount && text.length() > 1 && text.endsWith("?");
            if (part.group("escape") != null) {
                java.append(text.equals("\\y") ? "\\b" : escape(part.group("escape")));
            } else if (part.group("set") != null) {
                java.append('[')
                        .append(part.group("not"))
                        .append(members(part.group("set")))
                        .append(']');
            } else if ((isCount && text.length() > 1 && text.endsWith("+"))
                    || (text.startsWith("(?") && !text.matches("..[:=!]"))) {
                throw refusal(text);
            } else {
                java.append(text.equals("$") ? "\\z" : text);
            }
        }
        boolean ignoresCase = flags.lastIndexOf('i') > flags.lastIndexOf('c');
        pattern = Pattern.compile(
                java.toString(),
                Pattern.DOTALL | Pattern.UNICODE_CHARACTER_CLASS | (ignoresCase ? Pattern.CASE_INSENSITIVE : 0));
    }

    static PosixRegex of(String regex, String flags) throws SQLException {
        PosixRegex known = KEPT.get(List.of(regex, flags));
        if (known == null) {
            if (KEPT.size() >= MAX_KEPT) {
                KEPT.clear();
            }
            known = new PosixRegex(regex, flags);
            if (regex.length() < 1000) {
                KEPT.put(List.of(regex, flags), known);
            }
        }
        return known;
    }

    private static String escape(String letter) throws SQLException {
        if (Character.isLetterOrDigit(letter.codePointAt(0)) && !ESCAPES.containsKey(letter)) {
            throw refusal("\\" + letter);
        }
        return ESCAPES.getOrDefault(letter, "\\" + letter);
    }

    private static String members(String set) throws SQLException {
        StringBuilder java = new StringBuilder();
        for (Matcher member = MEMBER.matcher(set); member.find(); ) {
            String text = member.group();
            if (member.group("escape") != null) {
                java.append(escape(member.group("escape")));
            } else if (member.group("class") != null && CLASSES.containsKey(member.group("class"))) {
                java.append(CLASSES.get(member.group("class")));
            } else if (text.length() > 1 && text.startsWith("[")) {
                throw refusal(text);
            } else {
                java.append("[]&^".contains(text) ? "\\" : "").append(text);
            }
        }
        return java.toString();
    }

    private static SQLException refusal(String part) {
        return PgFunctions.unsupported(
                "In a regular expression, " + part, "use classes, groups, \\d, \\s, \\w and \\y");
    }

    boolean isFoundIn(String text) {
        return pattern.matcher(new CountedText(text)).find();
    }

    /** The first group, or else the match. */
    @Nullable
    String firstPart(String text) throws SQLException {
        CountedText counted = new CountedText(text);
        Matcher match = pattern.matcher(counted);
        return findsLongest(match, counted) ? match.group(Math.min(1, match.groupCount())) : null;
    }

    String replace(String text, String replacement, boolean replacesAll) throws SQLException {
        CountedText counted = new CountedText(text);
        Matcher match = pattern.matcher(counted);
        StringBuilder result = new StringBuilder();
        int copied = 0;
        for (boolean isWanted = true; isWanted && findsLongest(match, counted); isWanted = replacesAll) {
            result.append(text, copied, match.start());
            for (int i = 0; i < replacement.length(); i++) {
                char next =
                        i + 1 < replacement.length() && replacement.charAt(i) == '\\' ? replacement.charAt(i + 1) : 0;
                int group = "&123456789".indexOf(next);
                if (group < 0) {
                    result.append(replacement.charAt(i));
                } else if (group <= match.groupCount()) {
                    result.append(Objects.requireNonNullElse(match.group(group), ""));
                }
                i += group >= 0 || next == '\\' ? 1 : 0;
            }
            copied = match.end();
            PgStrings.checkLength(result.length());
        }
        return result.append(text, copied, text.length()).toString();
    }

    private boolean findsLongest(Matcher match, CountedText text) throws SQLException {
        boolean isFound = match.find();
        // After an empty match Java advances by a char, which can be half of a character.
        while (isFound && match.start() < text.length() && Character.isLowSurrogate(text.charAt(match.start()))) {
            isFound = match.find();
        }
        if (!isFound) {
            return false;
        } else if (isReluctant) {
            throw refusal("to cut a text with a quantifier such as *?");
        }
        Matcher longer = pattern.matcher(text).useTransparentBounds(true).useAnchoringBounds(false);
        for (int end = match.end() + 1; hasChoice && end <= text.length(); end++) {
            if (longer.region(match.start(), end).matches()) {
                throw refusal("a choice whose first alternative is not the longest match");
            } else if (!longer.hitEnd()) {
                break;
            }
        }
        return true;
    }

    /** Ends a search whose steps grow faster than the square of the text. Java backtracks, and nothing could cancel it. */
    private static final class CountedText implements CharSequence {
        private final String text;
        private long steps;

        CountedText(String text) {
            this.text = text;
            steps = 1_000_000 + Math.min(PgStrings.MAX_STEPS, (long) text.length() * text.length());
        }

        @Override
        public char charAt(int index) {
            if (--steps < 0) {
                throw DbException.fromUser("54001", "A regular expression takes too many steps: simplify it");
            }
            return text.charAt(index);
        }

        @Override
        public int length() {
            return text.length();
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return text.subSequence(start, end);
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
