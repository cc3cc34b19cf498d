package org.flotilladb.server.cli.dump;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.temporal.ChronoField;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import org.flotilladb.server.cli.common.EncodingOption;
import org.flotilladb.server.cli.dump.TypeTranslator.SourceType;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.dump.syntax.DumpToken;
import org.flotilladb.server.cli.dump.syntax.DumpValue;
import org.flotilladb.server.cli.transfer.types.DateTimeText;
import org.flotilladb.server.cli.transfer.types.TableColumn;

/** The definition of a column, and what the first reading has found in its values. Used by one thread. */
final class DumpColumn {
    private static final Pattern ZERO_DATE = Pattern.compile("0000-00-00( 00:00:00(\\.0*)?)?");

    final String name;
    final long line;
    final SourceType source;

    boolean notNull;
    List<DumpToken> defaultValue;
    List<DumpToken> onUpdate;
    List<DumpToken> generated;
    /** Whether the target database computes the values. It does not if it rejects the expression. */
    boolean computed;

    String comment;
    /** ALWAYS or BY DEFAULT for an identity column, otherwise null. */
    String identity;
    /** The options of the identity as SQL. */
    String identityOptions = "";
    /** The next value of the identity according to the dump, or null. */
    BigInteger nextValue;

    /** The expression of a generated column that first receives the values of the dump, so that both can be compared. */
    String uncheckedGeneration;

    boolean hasValue;
    boolean hasNull;
    /** The rows that have a value or NULL for it. */
    long statedCount;
    /** Null unless the column exists in the target database. */
    TableColumn existing;
    /** The first value that the existing column would round, with its line. Null if there is none. */
    String rounded;
    /** For MySQL: whether its own collation ignores case. Null if it has that of its table. */
    Boolean ignoresCase;
    /** Null unless it has one of {@link DumpSchema#looseCollations} that no type replaces. */
    String looseCollation;

    long zeroDateCount;
    long infinityCount;
    /** The last value that the preferred type could not hold, with its line. Null if there is none. */
    String misfit;
    /** The first value that {@link CaseConflicts} has found, with its line. Null if there is none. */
    String caseConflict;

    /** Whether it has COLLATE NOCASE, but a type that respects case. */
    boolean needsFoldedKey;
    /** Null without COLLATE NOCASE. */
    private CaseConflicts conflicts;

    private final DumpDialect dialect;
    private final List<ColumnType> candidates;

    DumpColumn(String name, long line, SourceType source, DumpDialect dialect) {
        this.name = name;
        this.line = line;
        this.source = source;
        this.dialect = dialect;
        candidates = new ArrayList<>(isUntyped() ? TypeTranslator.anyValue() : source.candidates());
    }

    boolean isUntyped() {
        return dialect == DumpDialect.SQLITE && !source.known();
    }

    void respectCase(String conflict) {
        if (Collections.replaceAll(candidates, ColumnType.IGNORECASE, ColumnType.VARCHAR)) {
            caseConflict = conflict;
            needsFoldedKey = true;
        }
    }

    void ignoreCase(CaseConflicts ofDump) {
        conflicts = dialect == DumpDialect.SQLITE ? ofDump : null;
        candidates.replaceAll(ColumnType::ignoringCase);
    }

    /** Takes over what the first reading has found for an earlier definition of this column. */
    void continueFrom(DumpColumn earlier) {
        hasNull = earlier.hasNull;
        statedCount = earlier.statedCount;
        caseConflict = earlier.caseConflict;
        if (earlier.hasValue || earlier.zeroDateCount > 0) {
            if (!earlier.source
                    .candidates()
                    .get(0)
                    .sql()
                    .equals(source.candidates().get(0).sql())) {
                throw new DumpException(
                        line, "the type of " + name + " changes after its rows; dump the result instead");
            }
            candidates.clear();
            candidates.addAll(earlier.candidates);
            hasValue = earlier.hasValue;
            misfit = earlier.misfit;
            zeroDateCount = earlier.zeroDateCount;
        }
    }

    /** Excludes the types that cannot hold the value. */
    void observe(DumpValue value, long valueLine) {
        hasNull |= value.kind() == DumpValue.Kind.NULL;
        statedCount += value.kind() == DumpValue.Kind.DEFAULT ? 0 : 1;
        if (!value.isLiteral()) {
            return;
        }
        if (isZeroDate(value)) {
            zeroDateCount++;
            return;
        }
        hasValue = true;
        if (caseConflict == null && value.text() != null && mayConflict(value.text())) {
            caseConflict = value.excerpt() + " in line " + valueLine;
        }
        infinityCount += ColumnType.hasInfinity(value, dialect, type()) ? 1 : 0;
        for (int i = candidates.size() - 1; i >= 0; i--) {
            if (candidates.get(i).convert(value, dialect) == null) {
                candidates.remove(i);
                misfit = i == 0 ? value.excerpt() + " in line " + valueLine : misfit;
            }
        }
        if (candidates.isEmpty()) {
            throw invalid(value, valueLine);
        }
        if (existing != null && rounded == null && rounds(existing, type().convert(value, dialect))) {
            rounded = value.excerpt() + " in line " + valueLine;
        }
    }

    private boolean mayConflict(String text) {
        return dialect == DumpDialect.MYSQL
                ? text.indexOf('\u0131') >= 0 || text.indexOf('\u0130') >= 0
                : conflicts != null && conflicts.mayConflict(this, text);
    }

    private static boolean rounds(TableColumn column, Object value) {
        return switch (value) {
            case Object[] array ->
                Arrays.stream(array).anyMatch(each -> rounds(column.parts().getFirst(), each));
            case BigDecimal number
            when column.type().equals("DECFLOAT") -> number.stripTrailingZeros().precision() > column.precision();
            case BigDecimal number -> number.stripTrailingZeros().scale() > column.scale();
            case Temporal time
            when time.isSupported(ChronoField.NANO_OF_SECOND) ->
                rounds(column, BigDecimal.valueOf(time.getLong(ChronoField.NANO_OF_SECOND), 9));
            case Duration duration -> rounds(column, BigDecimal.valueOf(duration.toNanosPart(), 9));
            case String text when column.type().startsWith("TIME") -> rounds(column, DateTimeText.parseStored(text));
            case null, default -> false;
        };
    }

    /** MySQL's substitute for a missing date. */
    boolean isZeroDate(DumpValue value) {
        return dialect == DumpDialect.MYSQL
                && type().family() == ColumnType.Family.DATE
                && value.text() != null
                && ZERO_DATE.matcher(value.text()).matches();
    }

    ColumnType type() {
        return isUntyped() && !hasValue ? ColumnType.VARCHAR : candidates.get(0);
    }

    /** Returns the JDBC parameter for a literal or NULL. */
    Object convert(DumpValue value, long valueLine) {
        if (!value.isLiteral() || isZeroDate(value)) {
            return null;
        }
        Object converted = type().convert(value, dialect);
        if (converted == null) {
            throw invalid(value, valueLine);
        }
        return converted;
    }

    private DumpException invalid(DumpValue value, long valueLine) {
        return new DumpException(
                valueLine,
                value.text() == null
                        ? "the text for the column " + name + " is not in the encoding of the dump; "
                                + EncodingOption.ADVICE
                        : "the column " + name + " cannot hold " + value.excerpt() + "; correct the value");
    }
}
