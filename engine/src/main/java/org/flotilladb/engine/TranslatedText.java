package org.flotilladb.engine;

import java.sql.PreparedStatement;
import java.util.List;
import org.h2.expression.ParameterInterface;

/** What H2 runs in place of a text in PostgreSQL's syntax. */
public interface TranslatedText {
    String sql();

    /** Whether the user has written a change with RETURNING, which H2 runs as a query. */
    boolean returnsRows();

    /** Gives a new statement for {@link #sql} the parameters that only the user's text has. */
    void complete(PreparedStatement h2);

    /** The same for the parameters of a command of H2. */
    void complete(List<? extends ParameterInterface> parameters);
}
