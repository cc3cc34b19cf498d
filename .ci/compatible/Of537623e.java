import static org.flotilladb.raft.tracker.ReplicationProgress.State.REPLICATE;

import org.flotilladb.raft.tracker.ReplicationProgress.State;

/** Uses the type of PeerStatus.state() under its name in commit 537623e. */
public class Of537623e {
    public static void main(String[] args) throws Exception {
        Application.main(args);
        State state = Application.leader().state();
        Application.check(state == REPLICATE && state == State.valueOf("REPLICATE") && state == State.values()[1]);
        Application.check(switch (state) {
            case REPLICATE -> true;
            case PROBE, SNAPSHOT -> false;
        });
    }
}
