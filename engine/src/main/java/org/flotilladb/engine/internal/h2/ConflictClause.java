package org.flotilladb.engine.internal.h2;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.h2.api.ErrorCode;
import org.h2.command.Prepared;
import org.h2.command.dml.Update;
import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.expression.Parameter;
import org.h2.expression.ParameterInterface;
import org.h2.index.Index;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.table.Column;
import org.h2.table.TableFilter;

/**
 * The ON CONFLICT of an INSERT, which H2 runs without it. Its statements have the parameters of the user, and then one for each column of
 * the proposed row. Used by the thread of one session, as long as the catalog is unchanged.
 */
public final class ConflictClause {
    /** Null if each unique index counts. */
    final Index arbiter;
    /** Finds the number of the row with the proposed key, and locks it if there is a condition. Null without an arbiter. */
    final Query search;
    /** Null for DO NOTHING. */
    final Update update;

    final boolean isOneRow;
    final boolean hasCondition;
    final boolean runsCode;
    private final int userParameters;
    private final int fingerprint;

    public ConflictClause(
            SessionLocal session,
            Index arbiter,
            int userParameters,
            String search,
            String update,
            boolean isOneRow,
            boolean hasCondition) {
        this.arbiter = arbiter;
        this.userParameters = userParameters;
        this.search = search == null ? null : (Query) session.prepare(search);
        this.update = update == null ? null : (Update) session.prepare(update);
        this.isOneRow = isOneRow;
        this.hasCondition = hasCondition;
        this.runsCode = update != null && RunningCommand.runsCode(this.update);
        this.fingerprint = Objects.hashCode(update);
        if (search != null) {
            this.search.setNeverLazy(true);
        }
    }

    /** Differs between clauses with other parameters. */
    public String fingerprint() {
        return "ON CONFLICT " + userParameters + " " + fingerprint;
    }

    public List<Prepared> statements() {
        return Stream.of(search, update).filter(Objects::nonNull).toList();
    }

    /** Whether a subquery reads the table, and would see the earlier rows of the INSERT. */
    public boolean readsOtherRows() {
        return CommandTree.any(
                update,
                part -> part instanceof TableFilter filter
                        && filter.getSelect() != null
                        && filter.getTable().equals(update.getTable()));
    }

    /** Lets a statement of H2 for the INSERT take the values of this clause, too. */
    @SuppressWarnings("unchecked")
    public void addParameters(List<? extends ParameterInterface> ofInsert) {
        List<Parameter> parameters = (List<Parameter>) ofInsert;
        List<Parameter> own = update == null ? List.of() : update.getParameters();
        while (parameters.size() < userParameters) {
            parameters.add(new Parameter(parameters.size()));
        }
        for (int i = 0; i < Math.min(userParameters, own.size()); i++) {
            if (H2Fields.PARAMETER_COLUMN.get(own.get(i)) instanceof Column column) {
                parameters.get(i).setColumn(column);
            }
        }
    }

    /** Sets the parameters of one of its statements. */
    void bind(Prepared statement, List<Parameter> given, Row proposed) {
        if (given.size() < userParameters) {
            throw DbException.get(ErrorCode.PARAMETER_NOT_SET_1, "#" + userParameters);
        }
        List<Parameter> own = statement.getParameters();
        for (int i = 0; i < own.size(); i++) {
            own.get(i)
                    .setValue(
                            i < userParameters ? given.get(i).getParamValue() : proposed.getValue(i - userParameters));
        }
    }
}
