import java.util.EnumSet;
import org.flotilladb.raft.PeerStatus;
import org.flotilladb.raft.tracker.Progress;

/** Uses the type of PeerStatus.state() under its name in commit 21339fb. */
public class Of21339fb {
    public static void main(String[] args) throws Exception {
        Progress.State state = Application.leader().state();
        Application.check(state == Progress.State.valueOf("REPLICATE") && state == Progress.State.values()[1]);
        Application.check(EnumSet.allOf(Progress.State.class).contains(state));
        Application.check(switch (new PeerStatus(1, Progress.State.PROBE, false, 0, 1, false, 0, true, 0, "").state()) {
            case PROBE -> true;
            case REPLICATE, SNAPSHOT -> false;
        });
    }
}
