package org.flotilladb.engine.internal.translation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flotilladb.engine.Rewrite;
import org.flotilladb.engine.SqlGrammar;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.internal.json.JsonPath;
import org.h2.engine.Mode;
import org.h2.engine.SessionLocal;
import org.h2.util.StringUtils;
import org.h2.value.DataType;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/** Turns the JSON operators and functions into calls of {@code JsonFunctions}. Equal paths get equal texts, so an index serves them. Used once. */
final class JsonOperators {
    private static final Set<String> ARROWS = Set.of("->", "->>");
    private static final Set<String> CONTAINMENTS = Set.of("@>", "<@");
    private static final Set<String> COMPARISONS = Set.of("=", "<>", "!=", "<", "<=", ">", ">=");
    /** PostgreSQL applies them before an arrow on their right. */
    private static final Set<String> STRONGER = Set.of("+", "-", "*", "/", "%", "||");

    private static final Set<String> FUNCTIONS = Set.of("JSON_VALUE", "JSON_QUERY", "JSON_EXISTS", "JSONB_SET");
    private static final Set<String> CLAUSES = Set.of("RETURNING", "PASSING", "WITH", "WITHOUT", "KEEP", "OMIT", "ON");

    private final TokenList in;
    private final Rewrite out;
    /** By the index after an operand that has become a call, its first index. */
    private final Map<Integer, Integer> starts = new HashMap<>();
    /** The arrows that belong to the path of an earlier one. */
    private final BitSet joined = new BitSet();
    /** The ends of the operands whose result is a document. */
    private final Set<Integer> documents = new HashSet<>();

    private JsonOperators(TokenList in) {
        this.in = in;
        this.out = new Rewrite(in);
    }

    static TokenList rewrite(SessionLocal session, TokenList in) {
        JsonOperators operators = new JsonOperators(in);
        for (int i = 0; i < in.size(); i++) {

            int name = in.is(i, ")") ? in.opener(i) - 1 : -1;
            if (in.isIn(name, FUNCTIONS) && SqlGrammar.isCall(in, name) && !Catalog.hasFunction(session, in.at(name))) {
                operators.call(name, i);
            }
        }
        TokenList called = operators.out.result();
        TokenList all = new JsonOperators(called).operators();
        return all == in ? in : withFractions(all);
    }

    private void call(int name, int close) {
        String function = in.at(name).upper();
        int path = in.find(name + 2, Set.of(",")) + 1;
        int clauses = Math.min(close, in.find(path, CLAUSES));
        boolean hasType = function.equals("JSON_VALUE")
                && in.is(clauses, "RETURNING")
                && SqlGrammar.typeEnd(in, clauses + 1) == close;
        if (clauses < close && !hasType) {
            throw Refusals.of(
                    "This clause of " + function, "a path without a value gives NULL, so use COALESCE for a default");
        }
        dropCastToJson(path - 1);
        out.replace(name, name + 1, Catalog.function(function.replace("JSONB", "JSON")));
        if (!function.equals("JSONB_SET") && clauses == path + 1 && in.string(path) instanceof String text) {
            out.replace(path, path + 1, literal(JsonPath.of(text)));
        }
        if (hasType) {
            out.enclose(name, close + 1, "CAST(", "");
            out.replace(clauses, clauses + 1, ") AS");
        } else if (function.equals("JSON_QUERY") || function.equals("JSONB_SET")) {
            out.enclose(name, close + 1, "CAST(", "AS JSON)");
        }
    }

    private TokenList operators() {

        IntStream.range(0, in.size())
                .filter(i -> in.isIn(i, ARROWS) || in.isIn(i, CONTAINMENTS) || in.is(i, "#>") || in.is(i, "#>>"))
                .forEach(this::operator);
        IntStream.range(0, in.size()).filter(i -> in.isIn(i, COMPARISONS)).forEach(this::comparison);
        return out.result();
    }

    private void operator(int index) {
        if (in.at(index).text().startsWith("#")) {
            throw Refusals.of(
                    "The operator " + in.at(index).text(),
                    "write one -> for each step, or JSON_VALUE(document, '$.a.b')");
        } else if (joined.get(index)) {
            return;
        }
        int start = starts.getOrDefault(index, SqlGrammar.operandStart(in, index - 1));
        int end = SqlGrammar.operandEnd(in, index + 1);
        if (start < 0
                || end == index + 1
                || in.isIn(start - 1, STRONGER)
                || (in.isIn(end, STRONGER) && !in.is(end, "||"))) {
            throw Refusals.of("This operand of " + in.at(index).text(), "put it in parentheses");
        }
        dropCastToJson(index);
        if (in.isIn(index, CONTAINMENTS)) {
            dropCastToJson(end);
            out.replace(index, index + 1, ",");
            out.enclose(start, end, Catalog.function(in.is(index, "@>") ? "JSON_CONTAINS(" : "JSON_WITHIN("), ")");
        } else {
            end = arrows(start, index);
        }
        starts.put(end, start);
    }

    /** Makes one path of all constant steps that follow each other. Returns the index after them. */
    private int arrows(int start, int first) {
        List<Object> steps = new ArrayList<>();
        int last = first;
        int end = first;
        while (in.isIn(end, ARROWS)
                && (end == first || in.is(last, "->"))
                && constantAt(end + 1) instanceof Object step) {
            steps.add(step);
            joined.set(end);
            last = end;
            end = SqlGrammar.operandEnd(in, end + 1);
        }
        if (steps.isEmpty()) {
            end = SqlGrammar.operandEnd(in, first + 1);
            out.replace(first, first + 1, ",");
            out.enclose(first + 1, end, Catalog.function("JSON_PATH("), ")");
        } else {
            out.replace(first, end, ",", literal(new JsonPath(true, steps)));
        }
        if (in.is(last, "->") && !isCastToScalar(start, end)) {
            out.enclose(start, end, "CAST(" + Catalog.function("JSON_QUERY("), ") AS JSON)");
            documents.add(end);
        } else {
            out.enclose(start, end, Catalog.function("JSON_TEXT("), ")");
        }
        return end;
    }

    /** H2 converts no document to a number or a boolean, but its text. */
    private boolean isCastToScalar(int start, int end) {
        int type = in.is(start - 2, "CAST", "(") && in.is(end, "AS")
                ? end + 1
                : in.is(end, ")", "::") && in.opener(end) == start - 1 && SqlGrammar.operandStart(in, end) == start - 1
                        ? end + 2
                        : -1;
        DataType known = DataType.getTypeByName(in.at(type).upper(), Mode.getRegular());
        return known != null && (DataType.isNumericType(known.type) || known.type == Value.BOOLEAN);
    }

    private @Nullable Object constantAt(int start) {
        int end = SqlGrammar.operandEnd(in, start);
        if (in.isIn(end, STRONGER) && !in.is(end, "||")) {
            return null;
        } else if (in.string(start) instanceof String name) {
            // pg_dump writes the cast.
            return end == start + 1 || (end == start + 3 && in.is(start + 1, "::", "TEXT")) ? name : null;
        }
        String number = in.range(start, end).stream().map(SqlToken::text).collect(Collectors.joining());
        return number.matches("-?\\d{1,9}") ? Integer.valueOf(number) : null;
    }

    /** H2 compares the bytes of documents, and takes a text for a JSON string. */
    private void comparison(int index) {
        boolean isEnclosed = in.is(index - 1, ")")
                && documents.contains(index - 1)
                && Objects.equals(starts.get(index - 1), in.opener(index - 1) + 1)
                && SqlGrammar.operandStart(in, index - 1) == in.opener(index - 1);
        if (!documents.contains(index) && !isEnclosed) {
            return;
        }
        int start = isEnclosed ? in.opener(index - 1) : Objects.requireNonNull(starts.get(index));
        int end = SqlGrammar.operandEnd(in, index + 1);
        while (in.isIn(end, ARROWS)) {
            end = SqlGrammar.operandEnd(in, end + 1);
        }
        if (end > index + 1 && !in.isIn(end, STRONGER) && !in.isIn(index + 1, Set.of("ANY", "ALL", "SOME"))) {
            dropCastToJson(end);
            out.replace(index, index + 1, ",");
            out.enclose(
                    start,
                    end,
                    Catalog.function("JSON_COMPARE("),
                    ") " + in.at(index).text() + " 0");
        }
    }

    /** The cast would make a JSON string of a text, which the functions parse. */
    private void dropCastToJson(int end) {
        if (in.is(end - 2, "::", "JSON") && !in.is(end - 3, "VARBINARY")) {
            out.replace(end - 2, end);
        }
    }

    private static String literal(JsonPath path) {
        return StringUtils.quoteStringSQL(path.text());
    }

    /** A NUMERIC without a precision has no fraction in most modes. */
    private static TokenList withFractions(TokenList in) {
        Rewrite out = new Rewrite(in);
        for (int i = 0; i < in.size(); i++) {
            if (in.isIn(i, Set.of("NUMERIC", "DECIMAL")) && !in.is(i + 1, "(") && SqlGrammar.isTypeOfCast(in, i)) {
                out.replace(i, i + 1, "DECFLOAT(1000)");
            }
        }
        return out.result();
    }
}
