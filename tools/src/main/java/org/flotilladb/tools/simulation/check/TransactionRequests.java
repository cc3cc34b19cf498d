package org.flotilladb.tools.simulation.check;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.RegionRequest;

/**
 * The kinds of requests at which the tests end a client. They come from the protocol, so a new request needs a scenario or a line here.
 */
public final class TransactionRequests {
    /** What Stores and the Placement Driver send. */
    private static final Set<String> OF_NODES = new TreeSet<>(List.of(
            "CHANGE_PEERS",
            "TRANSFER_LEADER",
            "SNAPSHOT_CHUNK",
            "PREPARE_MERGE",
            "COMMIT_MERGE",
            "REFUSE_MERGE",
            "COMPACT_STORE",
            "REMOVE_RANGE",
            "REGION_HEARTBEAT",
            "REGISTER_STORE",
            "JOIN",
            "STORE_HEARTBEAT",
            "CHANGE_MEMBERS",
            "LOCK_WAITS",
            "NODE_BACKUP",
            "SAFE_POINT"));

    /** Commands of administrators, and questions that leave nothing unfinished. */
    private static final Set<String> SINGLE = new TreeSet<>(List.of(
            "CHANGES",
            "HISTORY",
            "LIST_WAITS",
            "INQUIRY",
            "JUDGE_LOCKS",
            "CONFIRM_GUARDS",
            "SET_SETTINGS",
            "LIST_STORES",
            "LIST_REGIONS",
            "LIST_OPERATORS",
            "AUDIT",
            "SPLIT_AT",
            "MOVE_LEADER",
            "MOVE_PEER",
            "CANCEL_OPERATOR",
            "SET_STORE_STATE",
            "MERGE_REGION"));

    private TransactionRequests() {}

    public static List<String> kinds() {
        return Stream.concat(
                        Stream.of(RegionRequest.CommandCase.values()), Stream.of(PlacementRequest.CommandCase.values()))
                .map(Enum::name)
                .filter(name -> !name.equals("COMMAND_NOT_SET") && !OF_NODES.contains(name) && !SINGLE.contains(name))
                .toList();
    }

    public static String kindOf(Envelope request) {
        return switch (request.getBodyCase()) {
            case REGION_REQUEST -> request.getRegionRequest().getCommandCase().name();
            case PLACEMENT_REQUEST ->
                request.getPlacementRequest().getCommandCase().name();
            default -> request.getBodyCase().name();
        };
    }
}
