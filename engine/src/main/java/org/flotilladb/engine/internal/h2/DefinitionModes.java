package org.flotilladb.engine.internal.h2;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import org.h2.command.Parser;
import org.h2.command.Prepared;
import org.h2.engine.Database;
import org.h2.engine.Mode;
import org.h2.engine.Mode.ModeEnum;
import org.h2.engine.SessionLocal;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.util.HasSQL;

/**
 * The modes in which H2 reads the text of a definition that it has written itself. In each mode H2 writes the types and values that a
 * definition has, in the syntax of REGULAR: a DATE of Oracle becomes TIMESTAMP(0). Another mode would translate this text a second time,
 * and change the keys of indexes. REGULAR alone is not enough, because the text may call the functions of a mode. Stateless.
 */
public final class DefinitionModes {
    private static final Map<ModeEnum, Mode> LITERAL = new EnumMap<>(ModeEnum.class);

    /** H2 refuses TINYINT and BLOB in this mode. Hibernate needs them for enums and large objects, because it has H2's dialect. */
    private static final Mode POSTGRESQL = copy(Mode.getInstance(ModeEnum.PostgreSQL.name()));

    static {
        POSTGRESQL.disallowedTypes = Set.of("NUMBER", "VARCHAR_IGNORECASE");
        for (ModeEnum name : ModeEnum.values()) {
            Mode mode = copy(Mode.getInstance(name.name()));
            mode.dateIsTimestamp0 = false;
            mode.numericIsDecfloat = false;
            mode.decimalSequences = false;
            mode.disallowedTypes = Set.of();
            mode.identityColumnsHaveDefaultOnNull = false;
            mode.treatEmptyStringsAsNull = false;
            mode.allowPlusForStringConcat = false;
            mode.squareBracketQuotedNames = false;
            mode.charPadding = Mode.CharPadding.ALWAYS;
            LITERAL.put(name, mode);
        }
    }

    private DefinitionModes() {}

    /** Returns a mode with the name and the functions of this one that translates nothing. */
    public static Mode literal(Mode mode) {
        return LITERAL.get(mode.getEnum());
    }

    /** Returns the mode of this name in which sessions run, also for a {@link #literal} one. */
    public static Mode original(Mode mode) {
        return mode.getEnum() == ModeEnum.PostgreSQL ? POSTGRESQL : Mode.getInstance(mode.getName());
    }

    /** Called after H2 has set a mode by its name. */
    public static void useOriginal(Database database) {
        database.setMode(original(database.getMode()));
    }

    /** Runs SET MODE. As in H2, each user may set the present mode. */
    static long run(Prepared set) {
        Database database = set.getSession().getDatabase();
        if (!database.getMode().getName().equalsIgnoreCase((String) H2Fields.SETTING_TEXT.get(set))) {
            set.update();
            useOriginal(database);
        }
        return 0;
    }

    /**
     * Translates the new generated columns of a table now. H2 would write their text first, and translate it at each load: Oracle's
     * {@code a || b} is {@code CONCAT(a, b)}.
     */
    public static void translateGeneratedColumns(SessionLocal session, Table table) {
        Mode mode = session.getMode();
        if (mode == Mode.getRegular() || mode == literal(mode)) {
            return;
        }
        for (Column column : table.getColumns()) {
            if (column.isGenerated() && H2Fields.GENERATED_RESOLVER.get(column) == null) {
                // H2 prepares the column itself later, which works only once for an expression.
                Column draft = column.getClone();
                draft.setTable(table, column.getColumnId());
                draft.prepareExpressions(session);
                String text = draft.getDefaultExpression().getSQL(HasSQL.DEFAULT_SQL_FLAGS);
                column.setGeneratedExpression(new Parser(session).parseExpression(text));
            }
        }
    }

    private static Mode copy(Mode mode) {
        try {
            Constructor<Mode> constructor = Mode.class.getDeclaredConstructor(ModeEnum.class);
            constructor.setAccessible(true);
            Mode copy = constructor.newInstance(mode.getEnum());
            for (Field field : Mode.class.getFields()) {
                field.set(copy, field.get(mode));
            }
            return copy;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("H2's modes have changed: use the version that Flotilla depends on.", e);
        }
    }
}
