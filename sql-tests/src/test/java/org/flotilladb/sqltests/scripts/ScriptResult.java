package org.flotilladb.sqltests.scripts;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** The result of a script. One thread writes it, and another one may read it afterwards. */
public final class ScriptResult {

    /** A statement with an unexpected result. */
    public record Mismatch(int line, String sql, String expected, String got) {}

    private final String name;
    private final int statements;
    private final BitSet passed = new BitSet();
    private final List<Mismatch> mismatches = new ArrayList<>();
    private String broken;

    public ScriptResult(SqlScript script) {
        this.name = script.name();
        this.statements = (int) script.steps().stream()
                .filter(SqlScript.SqlStep.class::isInstance)
                .count();
    }

    synchronized void note(int index, Mismatch mismatch) {
        if (mismatch == null) {
            passed.set(index);
        } else {
            mismatches.add(mismatch);
        }
    }

    /** Records why the script has stopped early. */
    public synchronized void breakOff(String reason) {
        broken = reason;
    }

    public String name() {
        return name;
    }

    public int statements() {
        return statements;
    }

    public synchronized int passed() {
        return passed.cardinality();
    }

    /** Returns the number of statements that passed in both results. */
    public synchronized int passedLike(ScriptResult other) {
        BitSet both = (BitSet) passed.clone();
        both.and(other.passedSet());
        return both.cardinality();
    }

    private synchronized BitSet passedSet() {
        return (BitSet) passed.clone();
    }

    public synchronized List<Mismatch> mismatches() {
        return List.copyOf(mismatches);
    }

    /** Returns the reason why the script has stopped early, or null. */
    public synchronized String broken() {
        return broken;
    }
}
