package org.flotilladb.region.client.commit;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.lock.LockResolver;
import org.flotilladb.region.client.lock.SchemaFenceClient;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * Makes the checks of a commit in advance, up to a timestamp. A future fails with CONFLICT or TOO_OLD if the transaction could not
 * commit, and with another kind if the check should be repeated. Immutable.
 *
 * @param holderTs the start that the row locks have
 * @param startTs the start with which the transaction would commit now
 */
public record RenewalCheck(RegionClient client, LockResolver resolver, long holderTs, long startTs, long renewedTs) {
    /** @param keys ascending, without values */
    public CompletableFuture<Void> ofKeys(List<Mutation> keys) {
        long deadlineNs = client.router().deadlineNs();
        return client.group(keys, mutation -> mutation.getKey().toByteArray(), deadlineNs)
                .thenCompose(groups -> {
                    List<CompletableFuture<Void>> calls = new ArrayList<>();
                    groups.forEach((route, group) -> calls.add(inRegion(route, group, deadlineNs)));
                    return CompletableFuture.allOf(calls.toArray(new CompletableFuture<?>[0]));
                });
    }

    private CompletableFuture<Void> inRegion(Route route, List<Mutation> keys, long deadlineNs) {
        PrewriteRequest.Builder check = PrewriteRequest.newBuilder()
                .addAllMutations(keys)
                .setPrimary(keys.get(0).getKey())
                .setStartTs(startTs)
                .setHolderTs(holderTs)
                .setCheckTs(renewedTs)
                .setMakesRoom(true);
        return client.router()
                .call(route, RegionRequest.newBuilder().setPrewrite(check), deadlineNs)
                .thenCompose(result -> {
                    if (result.failure() != null) {
                        return CompletableFuture.failedFuture(result.failure());
                    }
                    return result.regroup()
                            ? undecided()
                            : verdict(result.response().getPrewrite().getErrorsList(), deadlineNs);
                });
    }

    private CompletableFuture<Void> verdict(List<KeyError> errors, long deadlineNs) {
        for (KeyError error : errors) {
            if (!error.hasLocked()) {
                return CompletableFuture.failedFuture(CommitErrors.rejection(error));
            }
        }
        // No other request may meet the lock of a failed client.
        return errors.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : resolver.resolve(errors.get(0).getLocked(), 0, deadlineNs).thenCompose(verdict -> undecided());
    }

    private static CompletableFuture<Void> undecided() {
        return CompletableFuture.failedFuture(
                new ClientException(FailureKind.UNAVAILABLE, "a key cannot be checked now"));
    }

    public CompletableFuture<Void> ofPlans(List<Fence> plans) {
        CompletableFuture<Void> checked = CompletableFuture.completedFuture(null);
        for (Fence plan : plans) {
            SchemaFenceClient fences =
                    new SchemaFenceClient(client, resolver, plan.getPrefix().toByteArray(), 0);
            checked = checked.thenCompose(done -> fences.renewPlan(plan.getTimestamp(), renewedTs))
                    .thenAccept(holds -> {
                        if (!holds) {
                            throw CommitErrors.rejection(KeyError.newBuilder()
                                    .setRefused("a DDL statement has changed a table that it writes")
                                    .build());
                        }
                    });
        }
        return checked;
    }
}
