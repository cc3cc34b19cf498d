package org.flotilladb.tools.history.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.HistoryChecker;
import org.flotilladb.tools.history.HistoryFormatException;
import org.flotilladb.tools.history.HistoryVerdict;

/**
 * Checks {@link org.flotilladb.tools.history.WorkloadKind#REGISTER}. Each operation has one step. Registers begin at 0. Linearizability is a local
 * property (Herlihy and Wing, 1990), so each register is checked separately.
 */
public final class RegisterChecker implements HistoryChecker {

    @Override
    public HistoryVerdict check(ClientHistory history) {
        Map<Integer, List<ClientOperation>> registers = new TreeMap<>();
        for (ClientOperation each : history.operations()) {
            if (each.steps().size() != 1) {
                throw new HistoryFormatException("operation " + each.id() + " has "
                        + each.steps().size() + " steps; an operation on a register must have one");
            }
            registers
                    .computeIfAbsent(each.steps().get(0).key(), key -> new ArrayList<>())
                    .add(each);
        }
        HistoryVerdict verdict = new HistoryVerdict();
        registers.forEach((key, operations) -> new LinearizationSearch(key, operations).run(verdict));
        return verdict;
    }
}
