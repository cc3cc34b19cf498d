package org.flotilladb.engine.internal.job;

import java.util.List;
import org.h2.util.StringUtils;

/**
 * A schedule belongs to the schema in which its statement runs. Its key has the schema only if the plain name is taken.
 * Immutable.
 */
public record ScheduleName(String schema, String name) {
    /** @param text may begin with the schema in double quotes */
    public static ScheduleName in(String schema, String text) {
        String prefix = new ScheduleName(schema, "").qualified();
        return new ScheduleName(schema, text.startsWith(prefix) ? text.substring(prefix.length()) : text);
    }

    private String qualified() {
        return StringUtils.quoteIdentifier(schema) + "." + name;
    }

    /** Returns the name under which a new schedule is stored. */
    public String keyAmong(List<JobSchedule> others) {
        boolean isFree = !name.startsWith("\"")
                && others.stream().noneMatch(other -> other.name().equals(name));
        return isFree ? name : qualified();
    }

    /** Whether a text is the schema, a dot and the name. The case of the schema matters only in double quotes. */
    public boolean isWrittenAs(String text) {
        return text.equals(qualified()) || (text.endsWith("." + name) && text.equalsIgnoreCase(schema + "." + name));
    }
}
