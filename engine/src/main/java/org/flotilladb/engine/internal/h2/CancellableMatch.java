package org.flotilladb.engine.internal.h2;

import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.condition.CompareLike;
import org.h2.expression.function.RegexpFunction;

/**
 * Takes the place of a LIKE or a regular expression in a plan. H2 checks for a cancellation only between rows, and one match can take
 * years. The subclasses compute the same value, and check meanwhile. Safe for as many threads as the original.
 */
public abstract sealed class CancellableMatch extends ReplacedExpression permits LikeMatch, RegexpMatch {
    private static final int CHECK_EVERY_CHARS = 1 << 12;

    CancellableMatch(Expression original) {
        super(original);
    }

    /** Returns whether a part of a plan must be replaced. */
    static boolean replaces(Object part) {
        return part instanceof RegexpFunction || (part instanceof CompareLike like && !LikeMatch.isQuickInH2(like));
    }

    static Expression of(Expression part) {
        if (!replaces(part)) {
            return part;
        }
        return part instanceof CompareLike like ? new LikeMatch(like) : new RegexpMatch((RegexpFunction) part);
    }

    /** Takes the steps that H2 would take for a match that it has not planned yet, and checks for a cancellation meanwhile. */
    static void rehearse(SessionLocal session, Expression match) {
        if (match instanceof CompareLike like) {
            LikeMatch.rehearse(session, like);
        } else {
            new RegexpMatch((RegexpFunction) match).getValue(session);
        }
    }

    /** A text that lets the session check for its cancellation while a match reads it. */
    static final class CheckedText implements CharSequence {
        private final SessionLocal session;
        private final String text;
        private int reads;

        CheckedText(SessionLocal session, String text) {
            this.session = session;
            this.text = text;
        }

        @Override
        public char charAt(int index) {
            if (++reads % CHECK_EVERY_CHARS == 0) {
                session.checkCanceled();
            }
            return text.charAt(index);
        }

        @Override
        public int length() {
            return text.length();
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return text.subSequence(start, end);
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
