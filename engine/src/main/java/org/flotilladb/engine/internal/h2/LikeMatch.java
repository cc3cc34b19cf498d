package org.flotilladb.engine.internal.h2;

import java.util.regex.Pattern;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.expression.condition.CompareLike;
import org.h2.message.DbException;
import org.h2.value.CompareMode;
import org.h2.value.Value;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueNull;

/** LIKE, ILIKE, REGEXP and {@code ~}. H2 parses the pattern. Its own LIKE takes exponential time, this one at most text times pattern. */
final class LikeMatch extends CancellableMatch {
    /** The types of H2 for the characters of a pattern. */
    private static final int ONE = 1;

    private static final int ANY = 2;

    /** H2 searches for a part of a text in the time of text times pattern. */
    private static final int MAX_QUICK_CHARS = 256;

    /** @param regexp null for LIKE */
    @SuppressWarnings("ArrayRecordComponent")
    private record Parsed(Pattern regexp, String text, int[] types) {}

    private final boolean isNegated;
    private final boolean ignoresCase;
    private final CompareMode mode;
    /** Whether a character equals no other one. */
    private final boolean isExact;

    /** Null if the pattern depends on the row. */
    private final Parsed constant;

    LikeMatch(CompareLike original) {
        super(original);
        this.isNegated = H2Fields.IS_NEGATED.isSet(original);
        this.ignoresCase = H2Fields.IGNORES_CASE.isSet(original);
        this.mode = (CompareMode) H2Fields.COMPARE_MODE.get(original);
        this.isExact = !ignoresCase && mode.getName().equals(CompareMode.OFF);
        this.constant = H2Fields.HAS_CONSTANT_PATTERN.isSet(original) ? parsed() : null;
    }

    static boolean isQuickInH2(CompareLike like) {
        return H2Fields.HAS_CONSTANT_PATTERN.isSet(like)
                && (H2Fields.MATCHES_START.isSet(like)
                        || H2Fields.MATCHES_END.isSet(like)
                        || H2Fields.MATCHES_PART.isSet(like))
                && ((String) H2Fields.PATTERN_TEXT.get(like)).length() <= MAX_QUICK_CHARS;
    }

    static void rehearse(SessionLocal session, CompareLike like) {
        Value value = like.getSubexpression(0).getValue(session);
        H2Fields.IGNORES_CASE.set(
                like,
                H2Fields.LIKE_TYPE.get(like) == CompareLike.LikeType.ILIKE
                        || value.getValueType() == Value.VARCHAR_IGNORECASE);
        // H2 never clears this, and the pattern may differ from the last one.
        H2Fields.HAS_INVALID_PATTERN.set(like, false);
        LikeMatch match = new LikeMatch(like);
        Parsed pattern = value == ValueNull.INSTANCE ? null : match.parse(session);
        if (pattern != null && pattern.regexp != null) {
            boolean unused = pattern.regexp
                    .matcher(new CheckedText(session, value.getString()))
                    .find();
        } else if (pattern != null) {
            match.backtracks(new CheckedText(session, value.getString()), 0, pattern, 0);
        }
    }

    /** Like {@link #isLike}, but after a mismatch each earlier % tries its other lengths too, as in H2. */
    private boolean backtracks(CheckedText text, int textFrom, Parsed pattern, int patternFrom) {
        int length = pattern.text.length();
        int at = textFrom;
        int symbol = patternFrom;
        for (; symbol < length && pattern.types[symbol] != ANY; symbol++, at++) {
            if (at == text.length() || !accepts(pattern, symbol, text, at)) {
                return false;
            }
        }
        if (symbol >= length - 1) {
            return symbol < length || at == text.length();
        }
        while (at < text.length() && !backtracks(text, at, pattern, symbol + 1)) {
            at++;
        }
        return at < text.length();
    }

    private boolean accepts(Parsed pattern, int symbol, CheckedText text, int at) {
        return pattern.text.charAt(symbol) == text.charAt(at)
                || pattern.types[symbol] == ONE
                || mode.equalsChars(pattern.text, symbol, text.toString(), at, ignoresCase);
    }

    private Parsed parsed() {
        return new Parsed(
                (Pattern) H2Fields.PATTERN_REGEXP.get(original), (String) H2Fields.PATTERN_TEXT.get(original), (int[])
                        H2Fields.PATTERN_TYPES.get(original));
    }

    @Override
    public Value getValue(SessionLocal session) {
        return match(session, getSubexpression(0).getValue(session));
    }

    @Override
    public boolean getWhenValue(SessionLocal session, Value left) {
        return isWhenConditionOperand() ? match(session, left).isTrue() : super.getWhenValue(session, left);
    }

    private Value match(SessionLocal session, Value value) {
        Parsed pattern = value == ValueNull.INSTANCE ? null : constant != null ? constant : parse(session);
        if (pattern == null) {
            return ValueNull.INSTANCE;
        }
        CheckedText text = new CheckedText(session, value.getString());
        return ValueBoolean.get(isNegated
                != (pattern.regexp != null ? pattern.regexp.matcher(text).find() : isLike(text, pattern)));
    }

    /** Returns null if the result is unknown. */
    private Parsed parse(SessionLocal session) {
        String pattern = getSubexpression(1).getValue(session).getString();
        if (pattern == null) {
            return null;
        }
        boolean hasEscape = getSubexpressionCount() > 2;
        String escape = hasEscape
                ? getSubexpression(2).getValue(session).getString()
                : (String) H2Fields.DEFAULT_ESCAPE.get(original);
        if (hasEscape && escape == null) {
            return null;
        }
        if (hasEscape && escape.length() > 1) {
            throw DbException.get(ErrorCode.LIKE_ESCAPE_ERROR_1, escape);
        }
        ((CompareLike) original).initPattern(pattern, escape == null || escape.isEmpty() ? null : escape.charAt(0));
        return H2Fields.HAS_INVALID_PATTERN.isSet(original) ? null : parsed();
    }

    private boolean isLike(CheckedText text, Parsed pattern) {
        int length = pattern.text.length();
        int symbol = 0;
        // After a mismatch, the last % takes one more character.
        int afterAny = -1;
        int resumeAt = 0;
        for (int at = 0; at < text.length(); ) {
            if (symbol < length && pattern.types[symbol] == ANY) {
                afterAny = ++symbol;
                resumeAt = at;
                if (symbol == length) {
                    return true;
                }
            } else if (symbol < length && accepts(pattern, symbol, text, at)) {
                symbol++;
                at++;
            } else if (afterAny < 0) {
                return false;
            } else {
                symbol = afterAny;
                boolean skips = isExact && pattern.types[symbol] != ONE;
                resumeAt = skips ? text.toString().indexOf(pattern.text.charAt(symbol), resumeAt + 1) : resumeAt + 1;
                if (resumeAt < 0) {
                    return false;
                }
                at = resumeAt;
            }
        }
        // H2 has joined adjacent % into one.
        return symbol == length || (symbol == length - 1 && pattern.types[symbol] == ANY);
    }
}
