package org.flotilladb.region.store;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.flotilladb.proto.Claim;
import org.flotilladb.proto.ClaimResult;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.LockKeysResponse;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.ScanRequest;
import org.flotilladb.proto.ScanResponse;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.replica.ReadState;
import org.flotilladb.region.store.replica.ReadStates;
import org.flotilladb.region.store.txn.ScanPages;

/**
 * Runs one {@link Claim} over the Regions that this Store leads: it scans a page of candidates, has their Regions lock the first free ones,
 * and goes on until it has enough. Each step is an ordinary request, with all checks of its Region. The client learns the error
 * of the first step. A later one only ends the request early. The steps follow one another, on the threads that respond.
 */
final class SpanningClaim {
    private static final int SPARE_CANDIDATES = 16;
    private static final int MAX_CANDIDATES = 1024;
    private static final int MAX_PAGE_BYTES = 1 << 20;
    /** A step that needs no loop responds within its call, so this also limits the stack. */
    private static final int MAX_STEPS = 128;

    private static final long MAX_DURATION_NS = 100_000_000L;

    private final ReadStates states;
    private final Clock clock;
    private final BiConsumer<RegionRequest, Consumer<RegionResponse>> execute;
    private final Consumer<RegionResponse> answer;
    private final Context context;
    private final LockKeysRequest whole;
    private final Claim claim;
    private final long beganNs;
    private final LockKeysResponse.Builder found = LockKeysResponse.newBuilder();
    private final ClaimResult.Builder result = ClaimResult.newBuilder();
    private List<ByteString> candidates;
    /** The scanned keys from which the candidates come. Empty if the request has named them. */
    private List<ByteString> scanned = List.of();

    private int passed;
    /** Where the range continues after the candidates; empty at its end. */
    private ByteString resumeKey;

    private int pageRows;
    private int steps;
    private long sizeBytes;

    /** @param execute passes a request to its Region */
    SpanningClaim(
            ReadStates states,
            Clock clock,
            RegionRequest request,
            Consumer<RegionResponse> answer,
            BiConsumer<RegionRequest, Consumer<RegionResponse>> execute) {
        this.states = states;
        this.clock = clock;
        this.execute = execute;
        this.answer = answer;
        this.context = request.getContext();
        this.whole = request.getLockKeys().toBuilder().clearKeys().build();
        this.claim = whole.getClaim();
        this.beganNs = clock.nanoTime();
        this.candidates = request.getLockKeys().getKeysList();
        this.resumeKey = candidates.isEmpty() ? claim.getStart() : ByteString.EMPTY;
        this.pageRows = Math.min(claim.getLimit(), MAX_CANDIDATES) + SPARE_CANDIDATES;
    }

    void next() {
        boolean scans = passed == candidates.size();
        if (found.getRowsCount() >= claim.getLimit() || (scans && resumeKey.isEmpty())) {
            end(0);
            return;
        }
        ReadState state = states.view().at((scans ? resumeKey : candidates.get(passed)).toByteArray());
        // Without the state, the first step gets the error that leads the client to the leader.
        RegionRequest.Builder request = RegionRequest.newBuilder().setContext(context);
        if (state != null && state.leads()) {
            request = RegionPeers.request(state.region(), state.peer().peerId());
        } else if (steps > 0) {
            end(candidates.size() - passed);
            return;
        }
        if (steps++ == MAX_STEPS || clock.nanoTime() - beganNs > MAX_DURATION_NS || sizeBytes >= ScanPages.MAX_BYTES) {
            end(0);
        } else if (scans) {
            scan(request, state);
        } else {
            lock(request, state);
        }
    }

    private void scan(RegionRequest.Builder request, ReadState state) {
        request.setScan(ScanRequest.newBuilder()
                .setStart(resumeKey)
                .setEnd(claim.getEnd())
                .setLimit(Math.min(pageRows, MAX_CANDIDATES))
                .setMaxBytes(MAX_PAGE_BYTES)
                .setReadTs(whole.getForUpdateTs())
                .setPassesLocks(true));
        pageRows = Math.min(4 * pageRows, MAX_CANDIDATES);
        execute.accept(request.build(), response -> {
            if (response.hasError() || state == null || !state.leads()) {
                fail(response);
                return;
            }
            ScanResponse page = response.getScan();
            scanned = page.getRowsList().stream().map(KeyValue::getKey).toList();
            candidates = claim.getRowPrefix().isEmpty()
                    ? scanned
                    : page.getRowsList().stream()
                            .map(entry -> claim.getRowPrefix().concat(entry.getValue()))
                            .toList();
            passed = 0;
            resumeKey = page.getMore() ? page.getResumeKey() : state.region().getEnd();
            if (ByteString.unsignedLexicographicalComparator().compare(resumeKey, claim.getEnd()) >= 0) {
                resumeKey = ByteString.EMPTY;
            }
            next();
        });
    }

    private void lock(RegionRequest.Builder request, ReadState state) {
        LockKeysRequest.Builder lock =
                whole.toBuilder().setClaim(claim.toBuilder().setLimit(claim.getLimit() - found.getRowsCount()));
        int next = passed;
        do {
            lock.addKeys(candidates.get(next++));
        } while (next < Math.min(candidates.size(), passed + MAX_CANDIDATES)
                && state != null
                && state.keys().contains(candidates.get(next).toByteArray()));
        request.getContextBuilder().clearBypassStarts().addAllBypassStarts(context.getBypassStartsList());
        execute.accept(request.setLockKeys(lock).build(), this::locked);
    }

    private void locked(RegionResponse response) {
        LockKeysResponse part = response.getLockKeys();
        if (!part.hasClaim()) {
            fail(response);
            return;
        }
        found.addAllRows(part.getRowsList());
        sizeBytes += part.getSerializedSize();
        result.addAllGrants(part.getClaim().getGrantsList())
                .setIsChanged(part.getClaim().getIsChanged());
        passed += part.getClaim().getPassed();
        if (part.getClaim().hasUndecided()) {
            result.setUndecided(part.getClaim().getUndecided());
        }
        if (result.hasUndecided() || result.getIsChanged()) {
            end(1);
        } else {
            next();
        }
    }

    private void fail(RegionResponse response) {
        if (steps > 1) {
            end(candidates.size() - passed);
        } else {
            boolean isRefusal = response.hasError() || response.hasLockKeys();
            answer.accept(isRefusal ? response : RegionErrors.notReady("this Store has just become the leader"));
        }
    }

    /** @param named how many of the remaining candidates of a range the next request names, in place of a scan */
    private void end(int named) {
        if (scanned.isEmpty()) {
            result.setPassed(passed).setResumeKey(resumeKey);
        } else {
            int next = passed + named;
            result.addAllKeysLeft(candidates.subList(passed, next))
                    .setResumeKey(next < scanned.size() ? scanned.get(next) : resumeKey);
        }
        answer.accept(
                RegionResponse.newBuilder().setLockKeys(found.setClaim(result)).build());
    }
}
