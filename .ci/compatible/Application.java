import java.sql.*;
import java.util.List;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.raft.*;

/** A program that is written against commit 21339fb and does not use PeerStatus.state(). */
public class Application {
    public static void main(String[] args) throws Exception {
        try (Connection connection = new FlotillaDataSource("jdbc:flotilla:mem:old;MODE=MySQL", "sa", "").getConnection()) {
            ResultSet rows = connection.createStatement().executeQuery("SELECT 42");
            check(rows.next() && rows.getInt(1) == 42);
        }
        check(leader().match() == 3);
    }

    /** Commits an entry in a group of one peer. */
    static PeerStatus leader() throws ProposalDroppedException {
        MemoryStorage storage = new MemoryStorage();
        storage.applySnapshot(new Snapshot(1, 1, ConfState.ofVoters(1L), null));
        RawNode node = new RawNode(Config.builder(1, storage).applied(1).restAfterTicks(0).build(), 0);
        node.campaign(0);
        handleReady(node, storage);
        node.propose(new byte[] {42});
        handleReady(node, storage);
        check(node.role() == Role.LEADER && node.appliedIndex() == 3 && !node.isResting());
        List<PeerStatus> peers = node.status().peers();
        return peers.get(0);
    }

    private static void handleReady(RawNode node, MemoryStorage storage) {
        while (node.hasReady()) {
            Ready ready = node.ready();
            if (ready.hardState() != null) {
                storage.setHardState(ready.hardState());
            }
            storage.append(ready.entries());
            node.advance();
        }
    }

    static void check(boolean holds) {
        if (!holds) {
            throw new AssertionError("the program gets another result than from its own commit");
        }
    }
}
