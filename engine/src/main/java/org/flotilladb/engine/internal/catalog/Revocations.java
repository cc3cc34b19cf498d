package org.flotilladb.engine.internal.catalog;

import java.util.Set;
import org.h2.engine.User;

/**
 * Tells transactions on an older mirror that they have lost a right. A version of the catalog lists marks beside the numbers of its
 * changed tables. A mark is a negative hash of a user and a table, so a collision only causes a needless 40001. Stateless.
 */
public final class Revocations {
    /** Stands for all users except administrators. */
    public static final String ALL_USERS = "";

    /** Stands for all tables, and all rights that concern no table. */
    public static final long ALL_TABLES = 0;

    private Revocations() {}

    public static long mark(String user, long table) {
        return Long.MIN_VALUE | (((long) user.hashCode() << 31) ^ table);
    }

    /** Whether the changes have a mark that concerns this user and this table. */
    public static boolean concern(Set<Long> changes, User user, long table) {
        return !changes.isEmpty() && (hasMark(changes, user, table) || hasMark(changes, user, ALL_TABLES));
    }

    private static boolean hasMark(Set<Long> changes, User user, long table) {
        return changes.contains(mark(user.getName(), table))
                || (!user.isAdmin() && changes.contains(mark(ALL_USERS, table)));
    }
}
