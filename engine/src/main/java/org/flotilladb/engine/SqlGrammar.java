package org.flotilladb.engine;

import java.util.Set;
import org.h2.util.ParserUtil;

/** Finds names, types and operands among tokens. Stateless. */
public final class SqlGrammar {
    /** H2 does not reserve them, but an expression follows. */
    private static final Set<String> BEFORE_EXPRESSION =
            Set.of("BY", "THEN", "RETURNING", "ILIKE", "REGEXP", "ESCAPE", "ZONE");

    private static final Set<String> IN_TYPE = Set.of("PRECISION", "VARYING", "LARGE", "OBJECT", "ARRAY", "(", "[");

    /** Keywords that end an expression. */
    private static final Set<String> VALUES = Set.of(
            "NULL",
            "TRUE",
            "FALSE",
            "UNKNOWN",
            "END",
            "DEFAULT",
            "VALUES",
            "ZONE",
            "ARRAY",
            "VALUE",
            "KEY",
            "USER",
            "YEAR",
            "MONTH",
            "DAY",
            "HOUR",
            "MINUTE",
            "SECOND",
            "LOCALTIME",
            "LOCALTIMESTAMP",
            "ROW");

    private static final Set<String> IN_INTERVAL = Set.of("YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND", "TO");

    private SqlGrammar() {}

    public static boolean isKeyword(SqlToken token) {
        return token.kind() == SqlToken.Kind.WORD
                && (ParserUtil.isKeyword(token.text(), true) || token.isIn(BEFORE_EXPRESSION));
    }

    public static boolean isName(SqlToken token) {
        return token.isName() && !isKeyword(token);
    }

    public static boolean isCall(TokenList in, int index) {
        return in.at(index).kind() == SqlToken.Kind.WORD && in.is(index + 1, "(") && !in.is(index - 1, ".");
    }

    public static boolean isTypeOfCast(TokenList in, int index) {
        return in.is(index - 1, "::") || (in.is(index - 1, "AS") && in.is(in.opener(index - 1) - 1, "CAST"));
    }

    /** The index after the name of a type that begins at this index. */
    public static int typeEnd(TokenList in, int start) {
        int end = in.nameEnd(start);
        while (true) {
            if (in.is(end, "WITH", "TIME", "ZONE") || in.is(end, "WITHOUT", "TIME", "ZONE")) {
                end += 3;
            } else if (in.isIn(end, IN_TYPE) || (in.is(start, "INTERVAL") && in.isIn(end, IN_INTERVAL))) {
                end = in.next(end);
            } else {
                return end;
            }
        }
    }

    /** The index after a name, a literal, a call or parentheses, with their casts. The start if none begins here. */
    public static int operandEnd(TokenList in, int start) {
        int at = in.is(start, "-") && in.at(start + 1).kind() == SqlToken.Kind.NUMBER ? start + 1 : start;
        SqlToken first = in.at(at);
        if (first.isName()) {
            at = in.nameEnd(at);
            at = in.is(at, "(") || in.at(at).kind() == SqlToken.Kind.STRING ? in.next(at) : at;
        } else if (first.is("(") || first.kind() != SqlToken.Kind.SYMBOL) {
            at = in.next(at);
        } else {
            return start;
        }
        while (in.is(at, "::") || in.is(at, "[") || in.is(at, "FORMAT", "JSON")) {
            at = in.is(at, "::") ? typeEnd(in, at + 1) : in.is(at, "[") ? in.next(at) : at + 2;
        }
        return at;
    }

    /** The first index of such an operand that ends at this index, or -1. */
    public static int operandStart(TokenList in, int last) {
        for (int at = last; ; ) {
            if (in.is(at, "]")) {
                at = in.opener(at) - 1;
                continue;
            } else if (in.is(at - 1, "FORMAT", "JSON")) {
                at -= 2;
                continue;
            }
            SqlToken token = in.at(at);
            if (token.is(")") || token.kind() == SqlToken.Kind.STRING) {
                at = token.is(")") ? in.opener(at) : at;
                at = isName(in.at(at - 1)) || in.is(at - 1, "CAST") ? in.nameStart(at - 1) : at;
            } else if (token.isName() && !token.is("END")) {
                at = in.nameStart(at);
            } else if (token.kind() != SqlToken.Kind.PARAMETER) {
                return -1;
            }
            if (!in.is(at - 1, "::") && !in.is(at - 1, ".")) {
                return at;
            }
            at -= 2;
        }
    }

    /** The index of the keyword RETURNING, or the size. A column may have this name, but it follows no expression. */
    public static int returning(TokenList in) {
        int at = 0;
        do {
            at = in.find(at + 1, Set.of("RETURNING"));
        } while (at < in.size() && !endsExpression(in.at(at - 1)));
        return Math.min(at, in.size());
    }

    private static boolean endsExpression(SqlToken token) {
        return token.kind() == SqlToken.Kind.SYMBOL
                ? token.is(")") || token.is("]")
                : !isKeyword(token) || token.isIn(VALUES) || token.upper().startsWith("CURRENT_");
    }
}
