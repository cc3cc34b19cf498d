package org.flotilladb.engine.internal.h2;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.h2.api.ErrorCode;
import org.h2.engine.Mode;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.function.RegexpFunction;
import org.h2.message.DbException;
import org.h2.value.Value;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueNull;
import org.h2.value.ValueVarchar;

/** REGEXP_LIKE, REGEXP_REPLACE and REGEXP_SUBSTR, with the arguments, modes and errors of H2. */
final class RegexpMatch extends CancellableMatch {

    /**
     * Hibernate takes the quotes off a string of JSON with this pattern and {@code $1}. It has H2's dialect in each mode, so that call keeps
     * its meaning of REGULAR. In a mode with {@code \1}, each string would become {@code $1}.
     */
    private static final String QUOTED = "^\"(.*)\"$";

    private final String name;

    RegexpMatch(RegexpFunction original) {
        super(original);
        this.name = original.getName();
    }

    @Override
    public Value getValue(SessionLocal session) {
        Value[] arguments = new Value[getSubexpressionCount()];
        Arrays.setAll(arguments, i -> getSubexpression(i).getValue(session));
        try {
            return switch (name) {
                case "REGEXP_LIKE" -> like(session, arguments);
                case "REGEXP_SUBSTR" -> substring(session, arguments);
                default -> replace(session, arguments);
            };
        } catch (PatternSyntaxException e) {
            throw DbException.get(ErrorCode.LIKE_ESCAPE_ERROR_1, e, e.getPattern());
        }
    }

    private static Value like(SessionLocal session, Value[] arguments) {
        return hasNull(arguments, -1)
                ? ValueNull.INSTANCE
                : ValueBoolean.get(
                        matcher(session, arguments, text(arguments, 2), false).find());
    }

    private static Value substring(SessionLocal session, Value[] arguments) {
        if (hasNull(arguments, 4)) {
            return ValueNull.INSTANCE;
        }
        int position = number(arguments, 2, 1);
        int occurrence = number(arguments, 3, 1);
        int group = number(arguments, 5, 0);
        Matcher matcher = matcher(session, arguments, text(arguments, 4), false);
        try {
            return matcher.find(position - 1) && findsMore(matcher, occurrence)
                    ? ValueVarchar.get(matcher.group(group), session)
                    : ValueNull.INSTANCE;
        } catch (IndexOutOfBoundsException e) {
            return ValueNull.INSTANCE;
        }
    }

    private Value replace(SessionLocal session, Value[] arguments) {
        Mode mode = isOfHibernate(arguments) ? Mode.getRegular() : session.getMode();
        boolean isOracle = mode.getEnum() == Mode.ModeEnum.Oracle;
        boolean isPostgres = mode.getEnum() == Mode.ModeEnum.PostgreSQL;
        if (!isOracle && arguments.length > 4) {
            throw DbException.get(ErrorCode.INVALID_PARAMETER_COUNT_2, name, "3..4");
        }
        String flags = text(arguments, isOracle ? 5 : 3);
        int position = isOracle ? number(arguments, 3, 1) : 1;
        int occurrence =
                isOracle ? number(arguments, 4, 0) : isPostgres && (flags == null || !flags.contains("g")) ? 1 : 0;
        if (isOracle ? arguments[0] == ValueNull.INSTANCE : hasNull(arguments, -1)) {
            return ValueNull.INSTANCE;
        }
        String written = Objects.requireNonNullElse(text(arguments, 2), "");
        String replacement = mode.regexpReplaceBackslashReferences ? withDollarReferences(written) : written;
        Matcher matcher = matcher(session, arguments, flags, isPostgres);
        try {
            matcher.region(position - 1, matcher.regionEnd());
            if (occurrence == 0) {
                return ValueVarchar.get(matcher.replaceAll(replacement), session);
            }
            StringBuilder result = new StringBuilder();
            if (occurrence > 0 && matcher.find() && findsMore(matcher, occurrence)) {
                matcher.appendReplacement(result, replacement);
            }
            return ValueVarchar.get(matcher.appendTail(result).toString(), session);
        } catch (StringIndexOutOfBoundsException | IllegalArgumentException e) {
            throw DbException.get(ErrorCode.LIKE_ESCAPE_ERROR_1, e, replacement);
        }
    }

    private static boolean isOfHibernate(Value[] arguments) {
        return arguments.length == 3 && QUOTED.equals(text(arguments, 1)) && "$1".equals(text(arguments, 2));
    }

    /** Throws if H2 would compute Hibernate's call in its own way, because all its operands are constants. */
    static void refuseIfFolded(SessionLocal session, List<Expression> operands) {
        if (session.getMode().regexpReplaceBackslashReferences
                && operands.stream().allMatch(Expression::isConstant)
                && isOfHibernate(
                        operands.stream().map(each -> each.getValue(session)).toArray(Value[]::new))) {
            throw DbException.fromUser(
                    "0A000",
                    "The mode " + session.getMode().getName()
                            + " cannot read a string of constant JSON with $1: pass the JSON as a parameter, or write \\1.");
        }
    }

    /** Moves from the first match to this one. */
    private static boolean findsMore(Matcher matcher, int occurrence) {
        for (int found = 1; found < occurrence; found++) {
            if (!matcher.find()) {
                return false;
            }
        }
        return true;
    }

    /** Translates a replacement whose references to groups begin with a backslash. */
    private static String withDollarReferences(String replacement) {
        StringBuilder result = new StringBuilder();
        for (int i = 0; i < replacement.length(); i++) {
            char c = replacement.charAt(i);
            if (c == '\\' && i + 1 < replacement.length()) {
                char next = replacement.charAt(++i);
                result.append(next >= '0' && next <= '9' ? '$' : '\\').append(next);
            } else {
                result.append(c == '$' ? "\\" : "").append(c);
            }
        }
        return result.toString();
    }

    private static Matcher matcher(SessionLocal session, Value[] arguments, String flags, boolean allowsGlobal) {
        int bits = (Integer) H2Methods.REGEXP_FLAGS.call(null, flags, allowsGlobal);
        return Pattern.compile(Objects.requireNonNullElse(text(arguments, 1), ""), bits)
                .matcher(new CheckedText(session, text(arguments, 0)));
    }

    private static boolean hasNull(Value[] arguments, int except) {
        for (int i = 0; i < arguments.length; i++) {
            if (i != except && arguments[i] == ValueNull.INSTANCE) {
                return true;
            }
        }
        return false;
    }

    private static String text(Value[] arguments, int index) {
        return index < arguments.length ? arguments[index].getString() : null;
    }

    private static int number(Value[] arguments, int index, int missing) {
        return index < arguments.length ? arguments[index].getInt() : missing;
    }
}
