package org.flotilladb.proto;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.List;
import org.flotilladb.base.KeyRun;

/** Packs mutations as a {@link KeyRun}, for the client and the leader. Stateless. */
public final class MutationRuns {
    private MutationRuns() {}

    /** @param mutations ascend, and all put a value */
    public static ByteString pack(List<Mutation> mutations) {
        KeyRun run = new KeyRun(mutations.stream()
                .mapToInt(each -> each.getKey().size() + each.getValue().size())
                .sum());
        mutations.forEach(
                each -> run.add(each.getKey().toByteArray(), each.getValue().toByteArray()));
        return UnsafeByteOperations.unsafeWrap(run.toBytes());
    }
}
