package org.flotilladb.engine.internal.mirror;

import java.util.List;
import org.flotilladb.engine.internal.catalog.Revocations;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.h2.command.CommandInterface;
import org.h2.engine.Database;
import org.h2.engine.DbObject;
import org.h2.engine.SessionLocal;
import org.h2.engine.User;
import org.h2.schema.Schema;

/** Finds the {@link Revocations} of a DDL statement. Other statements replace grants too, such as one that copies a table. Stateless. */
final class RevokedRights {
    private RevokedRights() {}

    /** Whether the running statement can take rights away. */
    static boolean arePossible(SessionLocal session) {
        RunningCommand running = RunningCommand.of(session);
        int type =
                running == null ? CommandInterface.UNKNOWN : running.statement().getType();
        return type == CommandInterface.REVOKE
                || type == CommandInterface.DROP_ROLE
                || type == CommandInterface.ALTER_USER_ADMIN;
    }

    /** The marks for a row of the catalog that such a statement removes or replaces. */
    static List<Long> of(Database database, Definition former) {
        Definition.Name grantee = former.type() == DbObject.RIGHT ? former.nameAfter("TO") : former.name();
        User user = grantee == null ? null : database.findUser(grantee.name());
        if (former.type() != DbObject.RIGHT && (user == null || user.isAdmin())) {
            return List.of();
        }
        long table = table(database, former.nameAfter("ON"));
        long others = Revocations.mark(Revocations.ALL_USERS, table);
        if (user == null) {
            // A role.
            return List.of(others);
        }
        long own = Revocations.mark(user.getName(), table);
        // Others read through the views in its schemas.
        boolean isOwner = database.getAllSchemas().stream().anyMatch(schema -> user.equals(schema.getOwner()));
        return isOwner ? List.of(own, others) : List.of(own);
    }

    private static long table(Database database, Definition.Name name) {
        Schema schema = name == null || name.schema() == null ? null : database.findSchema(name.schema());
        return schema != null && schema.findTableOrView(null, name.name()) instanceof KeySpaceTable table
                ? table.physicalId()
                : Revocations.ALL_TABLES;
    }
}
