package org.flotilladb.engine.internal.translation;

import java.util.Set;
import org.flotilladb.engine.Rewrite;
import org.flotilladb.engine.SqlGrammar;
import org.flotilladb.engine.TokenList;

/** {@code DELETE FROM a USING b WHERE c} deletes the rows of a for which a row of b meets c. Stateless. */
final class DeleteUsing {
    private DeleteUsing() {}

    static TokenList rewrite(TokenList in) {
        int using = in.is(0, "DELETE", "FROM") ? in.find(0, Set.of("USING", "WHERE")) : -1;
        int end = SqlGrammar.returning(in);
        boolean hasUsing = in.is(using, "USING") && using < end;
        if (hasUsing && in.split(end + 1, in.size(), ",").stream().anyMatch(each -> each.is(0, "*"))) {
            throw Refusals.of("RETURNING * with USING", "name the columns of the changed table, as in RETURNING t.*");
        }
        return hasUsing
                ? Rewrite.of(
                        in.range(0, using),
                        "WHERE EXISTS (SELECT 1 FROM",
                        in.range(using + 1, end),
                        ")",
                        in.range(end, in.size()))
                : in;
    }
}
