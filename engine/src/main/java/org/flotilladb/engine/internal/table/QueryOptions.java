package org.flotilladb.engine.internal.table;

import java.util.Map;
import org.h2.util.Utils;

/** The settings of a connection that leave more of a query to H2. */
public record QueryOptions(boolean pushesDown, boolean improvesPlans) {
    static final QueryOptions DEFAULT = new QueryOptions(true, true);

    /** Removes the settings from those that H2 gets. */
    public static QueryOptions take(Map<String, String> settings) {
        return new QueryOptions(
                Utils.parseBoolean(settings.remove("PUSHDOWN"), true, false),
                !Utils.parseBoolean(settings.remove("H2_PLANS"), false, false));
    }
}
