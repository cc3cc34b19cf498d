package org.flotilladb.engine.internal.translation;

import java.util.Set;
import java.util.regex.Pattern;
import org.flotilladb.engine.Rewrite;
import org.flotilladb.engine.SqlGrammar;
import org.flotilladb.engine.TokenList;
import org.h2.engine.SessionLocal;

/** PostgreSQL's functions for advisory locks. Stateless. */
final class AdvisoryCalls {
    private static final Set<String> KNOWN = Set.of("PG_ADVISORY_XACT_LOCK", "PG_TRY_ADVISORY_XACT_LOCK");
    private static final Pattern OTHERS = Pattern.compile("PG_(TRY_)?ADVISORY_(XACT_|UN)?LOCK(_SHARED|_ALL)?");

    private AdvisoryCalls() {}

    static TokenList rewrite(SessionLocal session, TokenList in) {
        Rewrite out = new Rewrite(in);
        for (int i = 0, argumentsEnd = 0; i < in.size(); i++) {
            String name = SqlGrammar.isCall(in, i) && !Catalog.hasFunction(session, in.at(i))
                    ? in.at(i).upper()
                    : "";
            if (KNOWN.contains(name)) {
                out.replace(i, i + 1, Catalog.function(name));
                argumentsEnd = in.next(i + 1);
            } else if (OTHERS.matcher(name).matches()) {
                throw Refusals.of(
                        "A lock that is shared, or outlasts its transaction,",
                        "use pg_advisory_xact_lock or pg_try_advisory_xact_lock");
            } else if (name.equals("HASHTEXT") && i < argumentsEnd) {
                // As a key, any hash serves. Elsewhere it would have to be that of PostgreSQL.
                out.replace(i, i + 1, Catalog.function("ADVISORY_KEY"));
            }
        }
        return out.result();
    }
}
