import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.ServerNode;

/**
 * Runs the nodes of a recorded cluster in the JVM of {@code Commands}, which has loaded and compiled their code already. The arguments are the
 * folder of their directories, their addresses, and the role of the last one. Without arguments, it closes them.
 */
public class Nodes {
    private static final List<ServerNode> running = new ArrayList<>();

    public static void main(String[] args) throws Exception {
        while (!running.isEmpty()) {
            running.removeLast().close();
        }
        List<String> peers = args.length == 0 ? List.of() : List.of(args[1].split(","));
        for (int i = 0; i < peers.size(); i++) {
            NodeOptions options = NodeOptions.of(Path.of(args[0], "n" + i), peers.get(i)).withPeers(peers)
                    .withRole(i == peers.size() - 1 ? StoreRole.valueOf(args[2]) : StoreRole.SERVER);
            running.add(ServerNode.start(options, failure -> {
                System.err.println(failure);
                Runtime.getRuntime().halt(1);
            }, System.err::println));
        }
    }
}
