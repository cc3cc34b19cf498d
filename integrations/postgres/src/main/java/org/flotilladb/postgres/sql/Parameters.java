package org.flotilladb.postgres.sql;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** The parameters of a statement. As in PostgreSQL, the first place that expects a type gives it to a parameter. */
final class Parameters {
    /** The limit of the protocol. */
    private static final int MAX_COUNT = 65_535;

    /** What a client declares for a parameter whose type the server should find. */
    private static final Set<Integer> UNDECLARED_OIDS = Set.of(0, 705);

    /** The types in which the client sends them; null if unknown. */
    final List<@Nullable WireType> described = new ArrayList<>();

    /** The types in which JDBC gets them. One differs for a string that stands for JSON, for example. */
    final List<@Nullable WireType> bound = new ArrayList<>();

    /** By the index for the client, the number in JDBC, which allows no gaps. A {@link #widened} one has the complement of the index. */
    final Map<Integer, Integer> numbers = new LinkedHashMap<>();

    /** Those that have stood in more than one place. */
    private final BitSet repeated = new BitSet();

    Parameters(List<Integer> declaredOids) throws PgException {
        for (int oid : declaredOids) {
            WireType type = WireType.withOid(oid);
            if (type == null && !UNDECLARED_OIDS.contains(oid)) {
                throw PgException.unsupported("a parameter of the type with the OID " + oid, "send it as text");
            }
            described.add(type);
            bound.add(type);
        }
    }

    Term of(SqlToken token) throws PgException {
        int number = token.text().matches("\\$\\d{1,5}")
                ? Integer.parseInt(token.text().substring(1))
                : 0;
        if (number < 1 || number > MAX_COUNT) {
            throw new PgException(
                    "42601",
                    "syntax error at " + PgException.quote(token.text())
                            + ": write parameters as $1, $2 and so on, and quote strings with ' or $$");
        }
        while (described.size() < number) {
            described.add(null);
            bound.add(null);
        }
        repeated.set(number - 1, numbers.putIfAbsent(number - 1, numbers.size() + 1) != null);
        return term(number - 1);
    }

    /** Gives an open parameter its type, unless another place has done so. */
    Term typed(int index, WireType type) {
        if (bound.get(index) == null) {
            described.set(index, type);
            bound.set(index, type);
        }
        return term(index);
    }

    /** Drivers declare each string of the application as varchar. Returns null if another place needs it as a string. */
    @Nullable
    Term parsedAs(int index, WireType type) {
        if (repeated.get(index)) {
            return null;
        }
        bound.set(index, type);
        return term(index);
    }

    /** A pattern of LIKE that matches at least what this parameter does. H2 would compute and compile it for each row. */
    String widened(int index) {
        return "?" + numbers.computeIfAbsent(~index, _ -> numbers.size() + 1);
    }

    private Term term(int index) {
        String plain = "?" + numbers.get(index);
        WireType type = bound.get(index);
        Term.Detail detail = new Term.Parameter(index, plain);
        if (type == null) {
            return Term.of(plain, null, detail);
        }
        return Term.of(
                Casts.typed(plain, type),
                type.element().isJson() ? new WireType(PgType.JSON, type.isArray()) : type,
                detail);
    }
}
