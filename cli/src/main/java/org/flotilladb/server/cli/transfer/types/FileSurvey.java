package org.flotilladb.server.cli.transfer.types;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.server.cli.common.BackgroundTask;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.transfer.format.RowFile;
import org.flotilladb.server.cli.transfer.format.RowSource;
import org.flotilladb.server.cli.transfer.format.SourceRow;

/**
 * Reads a whole file before the import writes, so that no later row contradicts a type or a notation. Immutable after
 * its construction.
 */
public final class FileSurvey {
    /** Leaves room for larger values in later imports. */
    private static final int USUAL_PRECISION = 38;

    private static final Pattern TOTAL = Pattern.compile("(?i)(grand )?(totals?|sum|summe|gesamt):?");

    /** Beside the thread that reads. */
    private static final int THREADS = Math.clamp(Runtime.getRuntime().availableProcessors() - 1L, 1, 8);

    private static final int CHUNK_CHARS = 256 << 10;
    private static final int VALUE_OVERHEAD_CHARS = 16;

    private final RowFile file;
    private final NotationOptions options;
    private final List<ColumnProfile> profiles = new ArrayList<>();
    private final List<String> names;
    private final List<String> notes;
    private long rows;
    private SourceRow firstMalformed;

    /**
     * A type for a new column.
     *
     * @param reason why a column whose values look typed is text; otherwise empty
     */
    public record ChosenType(String sql, String reason) {}

    /**
     * @param needsTypes becomes false when it is known that {@link #type} will not be called, which halves the work for each value
     * @param progress receives the number of rows so far
     */
    public FileSurvey(RowFile file, NotationOptions options, BooleanSupplier needsTypes, LongConsumer progress)
            throws IOException {
        this.file = file;
        this.options = options;
        try (RowSource in = file.inspect()) {
            SourceRow last = read(in, needsTypes, progress);
            names = in.names();
            notes = new ArrayList<>(in.notes());
            if (last != null
                    && last.value(0) != null
                    && TOTAL.matcher(last.value(0)).matches()) {
                notes.add("Line " + last.line() + " looks like a row of totals. It is imported like the other rows.");
            }
        }
        widen(names.size());
    }

    /** Reads on while other threads look at the rows before, each at its own columns. Returns the last row, or null. */
    private SourceRow read(RowSource in, BooleanSupplier needsTypes, LongConsumer progress) throws IOException {
        SourceRow last = null;
        try (Workers workers = new Workers("flotilla-import", THREADS)) {
            CompletableFuture<?> earlier = CompletableFuture.completedFuture(null);
            for (List<SourceRow> chunk = readChunk(in); !chunk.isEmpty(); chunk = readChunk(in)) {
                last = chunk.getLast();
                progress.accept(rows);
                BackgroundTask.resultOf(earlier);
                widen(in.names().size());
                earlier = start(chunk, needsTypes.getAsBoolean(), workers);
            }
            BackgroundTask.resultOf(earlier);
        }
        return last;
    }

    private List<SourceRow> readChunk(RowSource in) throws IOException {
        List<SourceRow> chunk = new ArrayList<>();
        for (long chars = 0; chars < CHUNK_CHARS; ) {
            SourceRow row = in.next();
            if (row == null) {
                break;
            }
            rows++;
            firstMalformed = firstMalformed == null && row.problem() != null ? row : firstMalformed;
            chunk.add(row);
            for (String value : row.values()) {
                chars += VALUE_OVERHEAD_CHARS + (value == null ? 0 : value.length());
            }
            chars += VALUE_OVERHEAD_CHARS;
        }
        return chunk;
    }

    private CompletableFuture<?> start(List<SourceRow> chunk, boolean needsTypes, Workers workers) {
        int threads = Math.min(THREADS, profiles.size());
        return CompletableFuture.allOf(IntStream.range(0, threads)
                .mapToObj(first -> workers.call(() -> {
                    for (int column = first; column < profiles.size(); column += threads) {
                        add(chunk, column, needsTypes);
                    }
                    return null;
                }))
                .toArray(CompletableFuture<?>[]::new));
    }

    private void add(List<SourceRow> chunk, int column, boolean needsTypes) {
        ColumnProfile profile = profiles.get(column);
        for (SourceRow row : chunk) {
            String value = row.problem() == null ? row.value(column) : null;
            if (value != null && row.longValue(column) != null) {
                profile.addLong(row.line(), value);
            } else if (value != null) {
                profile.add(row.line(), value, row.kind(column), needsTypes);
            }
        }
    }

    private void widen(int columns) {
        while (profiles.size() < columns) {
            profiles.add(new ColumnProfile());
        }
    }

    public RowFile file() {
        return file;
    }

    public long rows() {
        return rows;
    }

    /** See {@link RowSource#names}. */
    public List<String> names() {
        return names;
    }

    public List<String> notes() {
        return notes;
    }

    /** The first row that has a {@link SourceRow#problem}, or null. */
    public SourceRow firstMalformed() {
        return firstMalformed;
    }

    public boolean hasValues(int column) {
        return profiles.get(column).hasValues()
                || profiles.get(column).uncalculated.any();
    }

    /** Whether the integers or UUIDs of a column are out of order. */
    public boolean hasDescent(int column) {
        return profiles.get(column).hasDescent;
    }

    /** Throws if a formula of the column has no result. */
    public void requireResults(int column) {
        ValueTally formulas = profiles.get(column).uncalculated;
        if (formulas.any()) {
            throw new CliException("line " + formulas.firstLine() + ", column " + label(column) + " has "
                    + SourceRow.UNCALCULATED_ADVICE + ", or add --skip-column " + label(column)
                    + ". Nothing was imported.");
        }
    }

    /** The name of a column in messages. */
    public String label(int column) {
        return names.get(column) == null ? String.valueOf(column + 1) : SourceRow.shown(names.get(column));
    }

    /** Whether each column of numbers or dates has such a value as its name, so that the header is probably a row. */
    public boolean headerLooksLikeRow() {
        boolean hasTypedName = false;
        for (int i = 0; i < names.size(); i++) {
            ColumnProfile.Family family = mostFrequent(profiles.get(i));
            if (names.get(i) != null && hasValues(i) && family != ColumnProfile.Family.TEXT) {
                ColumnProfile name = new ColumnProfile();
                name.add(0, names.get(i), SourceRow.Kind.FIELD, true);
                if (name.of(ColumnProfile.Family.TEXT).any()) {
                    return false;
                }
                hasTypedName = true;
            }
        }
        return hasTypedName;
    }

    // ---- notations --------------------------------------------------------------------------------------------------

    /**
     * Throws if the file does not show the decimal mark of a column.
     *
     * @param isText whether the table takes a column as text. Its commas then decide nothing
     */
    boolean hasDecimalComma(int column, IntPredicate isText) {
        ColumnProfile profile = profiles.get(column);
        NotationVote vote = profile.decimalMark;
        if (options.decimalMark != null) {
            return options.decimalMark == NotationOptions.DecimalMark.COMMA;
        }
        if (!vote.isUndecided()) {
            return vote.prefersSecond();
        }
        if (!vote.isMixed()) {
            if (!profile.hasCommaInNumber && !file.suggestsDecimalComma() && !showsDecimalComma(isText)) {
                return false;
            }
            if (showsDecimalPoint(isText) != showsDecimalComma(isText)) {
                return showsDecimalComma(isText);
            }
        }
        throw ambiguous(column, vote, "a fraction or thousands; add --decimal point or --decimal comma");
    }

    private boolean showsDecimalPoint(IntPredicate isText) {
        return numericColumns(isText).anyMatch(other -> other.decimalMark.onlyFirst.any());
    }

    private boolean showsDecimalComma(IntPredicate isText) {
        return numericColumns(isText).anyMatch(other -> other.hasCommaInNumber && other.decimalMark.onlySecond.any());
    }

    private Stream<ColumnProfile> numericColumns(IntPredicate isText) {
        return IntStream.range(0, profiles.size())
                .filter(column -> isNumeric(profiles.get(column)) && !isText.test(column))
                .mapToObj(profiles::get);
    }

    /** A text column with a few values like 1,2 says nothing about numbers. */
    private static boolean isNumeric(ColumnProfile profile) {
        return mostFrequent(profile) == ColumnProfile.Family.NUMBER && !profile.decimalMark.isMixed();
    }

    /** Throws if the file does not show the order of day and month in a column. */
    boolean hasMonthFirst(int column) {
        NotationVote vote = profiles.get(column).dateOrder;
        if (options.dateOrder != null) {
            return options.dateOrder == NotationOptions.DateOrder.MDY;
        }
        if (vote.isUndecided() && (vote.isMixed() || profiles.get(column).hasOpenDateOrder)) {
            throw ambiguous(column, vote, "day/month or month/day; add --date-order dmy or --date-order mdy");
        }
        return vote.prefersSecond();
    }

    private CliException ambiguous(int column, NotationVote vote, String advice) {
        return new CliException(
                "column " + label(column) + ": " + vote.ambiguous.example() + ", which may be " + advice);
    }

    ColumnProfile profile(int column) {
        return profiles.get(column);
    }

    // ---- types ------------------------------------------------------------------------------------------------------

    /** Returns a type that holds every value of a column without a loss. */
    public ChosenType type(int column) {
        ColumnProfile profile = profiles.get(column);
        ColumnProfile.Family family = mostFrequent(profile);
        if (profile.longValues.any()) {
            return new ChosenType("CLOB", "a large object, because of line " + profile.longValues.firstLine());
        }
        if (!profile.hasValues() || family == ColumnProfile.Family.TEXT) {
            return new ChosenType("VARCHAR", "");
        }
        ValueTally other = Arrays.stream(ColumnProfile.Family.values())
                .filter(each -> each != family || each == ColumnProfile.Family.CODE)
                .map(profile::of)
                .filter(ValueTally::any)
                .min(Comparator.comparingLong(ValueTally::firstLine))
                .orElse(null);
        if (other != null) {
            return text(other);
        }
        if (profile.otherSpellings.any()) {
            return unlike(profile.otherSpellings);
        }
        String fraction = profile.hasNanoseconds ? "(9)" : "(6)";
        return switch (family) {
            case NUMBER -> numberType(column, profile);
            case DATE -> dateType(column, profile.hasTimeOfDay ? "TIMESTAMP" + fraction : "DATE");
            case DATE_WITH_ZONE -> dateType(column, "TIMESTAMP" + fraction + " WITH TIME ZONE");
            case TIME -> new ChosenType("TIME" + fraction, "");
            default -> new ChosenType(family.name(), "");
        };
    }

    private static ColumnProfile.Family mostFrequent(ColumnProfile profile) {
        return Arrays.stream(ColumnProfile.Family.values())
                .max(Comparator.comparingLong(family -> profile.of(family).count()))
                .orElseThrow();
    }

    private static ChosenType text(ValueTally cause) {
        return new ChosenType("VARCHAR", "text, because " + cause.example());
    }

    private static ChosenType unlike(ValueTally cause) {
        return new ChosenType(
                "VARCHAR", "text, because " + cause.example() + ", in another format than an earlier value");
    }

    private ChosenType dateType(int column, String sql) {
        NotationVote vote = profiles.get(column).dateOrder;
        boolean isMonthFirst = vote.isMixed() ? vote.prefersSecond() : hasMonthFirst(column);
        return options.dateOrder == null && vote.isMixed() ? text(vote.against(isMonthFirst)) : new ChosenType(sql, "");
    }

    private ChosenType numberType(int column, ColumnProfile profile) {
        NotationVote vote = profile.decimalMark;
        if (options.decimalMark == null && vote.isMixed()) {
            return text(vote.against(vote.prefersSecond()));
        }
        if (profile.hasOnlyAddresses()) {
            return text(vote.onlySecond);
        }
        boolean hasComma = hasDecimalComma(column, other -> false);
        // Without a sign of decimal commas, 1.234.567 is not a number.
        boolean isShown = hasComma && showsDecimalComma(other -> false);
        boolean isDoubtful =
                hasComma && ((!file.suggestsDecimalComma() && !isShown) || profile.hasOnlyDottedCodes(isShown));
        if (options.decimalMark == null && isDoubtful) {
            return text(vote.onlySecond);
        }
        ValueTally contradictions = profile.numberStyles[hasComma ? 1 : 0].contradictions;
        if (contradictions.any()) {
            return unlike(contradictions);
        }
        int scale = profile.fractionDigits[hasComma ? 1 : 0];
        int precision = profile.integerDigits[hasComma ? 1 : 0] + scale;
        if (scale == 0 && !profile.exceedsLong) {
            return new ChosenType("BIGINT", "");
        }
        return new ChosenType(
                precision > USUAL_PRECISION ? "DECFLOAT" : "NUMERIC(" + USUAL_PRECISION + ", " + scale + ")", "");
    }
}
