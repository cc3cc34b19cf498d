package org.flotilladb.server.cli.dump;

import static org.flotilladb.server.cli.common.SqlNames.quoted;

import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.flotilladb.server.cli.dump.DumpSchema.DumpView;
import org.flotilladb.server.cli.dump.ExpressionTranslator.Translation;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.dump.syntax.DumpToken;

/** Creates the views of a {@link DumpSchema}, runs each one, and lists those that fail or may differ. Used by one thread. */
final class ViewWriter {
    private static final int MAX_DEPTH = 100;
    private static final int MAX_RUN_SECONDS = 30;

    private final DumpSchema schema;
    private final TargetDatabase target;
    private final Set<ObjectName> attempted = new HashSet<>();
    private final List<Created> created = new ArrayList<>();

    private record Created(DumpView view, String doubt) {}

    ViewWriter(DumpSchema schema) {
        this.schema = schema;
        target = schema.target;
    }

    /** Creates the views that the dump defines up to a line. */
    void create(long lastLine) {
        for (DumpView view : schema.views.values()) {
            if (view.line() <= lastLine) {
                create(view, 0);
            }
        }
    }

    private void create(DumpView view, int depth) {
        if (depth > MAX_DEPTH || !attempted.add(view.name())) {
            return;
        }
        // MySQL and SQLite may dump a view before a view that it uses.
        for (DumpToken token : view.query()) {
            DumpView used = token.isName() ? schema.views.get(new ObjectName(view.scope(), schema.name(token))) : null;
            if (used != null && schema.dialect != DumpDialect.POSTGRESQL) {
                create(used, depth + 1);
            }
        }
        Translation query;
        try {
            query = ExpressionTranslator.translate(view.query(), schema, view.scope(), null, schema.tables.values());
        } catch (DumpException e) {
            schema.report.leftOut(view.line(), "the view " + view.name() + ": " + e.getMessage());
            return;
        }
        String columns = view.columns().isEmpty() ? "" : " " + SchemaWriter.list(view.columns());
        target.require("SET SCHEMA " + quoted(view.scope()), view.line());
        SQLException rejection =
                target.attempt("CREATE VIEW " + view.name().sql() + columns + " AS " + query.sql(), view.line());
        target.require("SET SCHEMA " + quoted(target.defaultSchema()), view.line());
        if (rejection == null) {
            created.add(new Created(view, query.doubt()));
        } else {
            schema.report.leftOut(view.line(), "the view " + view.name(), rejection);
        }
    }

    /** Some errors depend on the rows. A view comes after those that it uses, so it is also listed if one of them was dropped. */
    void runEach() {
        for (Created each : created) {
            DumpView view = each.view;
            String what = "the view " + view.name();
            SQLException failure = target.readAll("SELECT * FROM " + view.name().sql(), MAX_RUN_SECONDS, view.line());
            if (failure != null && !(failure instanceof SQLTimeoutException)) {
                target.require("DROP VIEW IF EXISTS " + view.name().sql() + " CASCADE", view.line());
                schema.report.leftOut(view.line(), what, failure);
            } else if (each.doubt != null) {
                schema.report.changed(view.line(), what + " needs a test: " + each.doubt);
            } else if (failure != null) {
                schema.report.changed(
                        view.line(), what + " needs a test: it has not ended within " + MAX_RUN_SECONDS + " s");
            }
        }
    }
}
