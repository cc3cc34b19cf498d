package org.flotilladb.region.store.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import org.flotilladb.base.RowProgram;
import org.flotilladb.proto.BatchGetRequest;
import org.flotilladb.proto.BatchGetResponse;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.GetResponse;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.ScanRequest;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.replica.PeersByKey;
import org.flotilladb.region.store.replica.RegionPeer;
import org.flotilladb.region.store.txn.ScanPages;
import org.jspecify.annotations.Nullable;

/**
 * Serves reads at a timestamp for other processes on the calling thread, so that they do not wait for an fsync of the loop.
 * {@code LocalReader} has the safety rules. A read that meets a lock or a latch, or needs an error response, is left to
 * the loop. Safe for use by many threads.
 */
public final class TimestampRequests {
    private final PeersByKey peers;
    private final LocalReads reader;
    private final @Nullable ProgramScans programScans;

    /** @param programs null if scans return their rows also when they have a program */
    public TimestampRequests(PeersByKey peers, LocalReads reader, RowProgram.@Nullable Loader programs) {
        this.peers = peers;
        this.reader = reader;
        this.programScans = programs == null ? null : new ProgramScans(reader, programs);
    }

    /** Whether the request is a read that may need no loop. Only the loop can close a timestamp. */
    public static boolean isRead(RegionRequest request) {
        Context context = request.getContext();
        ScanRequest scan = request.getScan();
        boolean ascends = request.hasScan()
                && !scan.getReverse()
                && !scan.getKeysOnly()
                && ByteString.unsignedLexicographicalComparator().compare(scan.getStart(), scan.getEnd()) < 0;
        return (request.hasGet() || request.getBatchGet().getKeysCount() > 0 || ascends)
                && !context.getClosesTimestamp()
                && context.getTerm() == 0
                && context.getBypassStartsCount() == 0;
    }

    /** The first key of a read. */
    public static ByteString keyOf(RegionRequest read) {
        return switch (read.getCommandCase()) {
            case GET -> read.getGet().getKey();
            case BATCH_GET -> read.getBatchGet().getKeys(0);
            default -> read.getScan().getStart();
        };
    }

    /** Returns null if the loop must execute the read. */
    public @Nullable RegionResponse tryAnswer(RegionRequest read) {
        byte[] key = keyOf(read).toByteArray();
        RegionPeer peer = peers.find(key);
        if (peer == null || !isAddressed(peer, read.getContext())) {
            return null;
        }
        try {
            return switch (read.getCommandCase()) {
                case GET -> get(key, read.getGet().getReadTs());
                case BATCH_GET -> getAll(peer, read.getBatchGet());
                default -> scan(peer, read);
            };
        } catch (StorageException e) {
            // The reader has reported the damage. The loop responds with the error.
            return null;
        }
    }

    private static boolean isAddressed(RegionPeer peer, Context context) {
        Region region = peer.region();
        return peer.peerId() == context.getPeerId()
                && region.getId() == context.getRegionId()
                && region.getEpoch().getRangeVersion() == context.getEpoch().getRangeVersion();
    }

    private @Nullable RegionResponse get(byte[] key, long readTs) {
        Read read = reader.get(key, readTs);
        if (read == Read.NOT_SERVED || read.locked() != null) {
            return null;
        }
        GetResponse.Builder response = GetResponse.newBuilder();
        if (read.value() != null) {
            response.setFound(true).setValue(UnsafeByteOperations.unsafeWrap(read.value()));
        }
        return RegionResponse.newBuilder().setGet(response).build();
    }

    /** The other keys may be in any Region that this Store leads. Each is checked like a read of its own. */
    private @Nullable RegionResponse getAll(RegionPeer peer, BatchGetRequest request) {
        BatchGetResponse.Builder response = BatchGetResponse.newBuilder();
        int own = request.getKeysCount();
        int done = 0;
        for (long bytes = 0; done < own + request.getOtherKeysCount() && bytes < ScanPages.MAX_BYTES; done++) {
            ByteString asked = done < own ? request.getKeys(done) : request.getOtherKeys(done - own);
            byte[] key = asked.toByteArray();
            Read read = done >= own || peer.contains(key) ? reader.get(key, request.getReadTs()) : Read.NOT_SERVED;
            if (read == Read.NOT_SERVED || read.locked() != null) {
                if (done < own) {
                    return null;
                }
                break;
            }
            if (read.value() != null) {
                response.addRows(
                        KeyValue.newBuilder().setKey(asked).setValue(UnsafeByteOperations.unsafeWrap(read.value())));
                bytes += read.value().length;
            }
        }
        return RegionResponse.newBuilder()
                .setBatchGet(response.setLookedUp(Math.min(done, own)).setOthersLookedUp(Math.max(0, done - own)))
                .build();
    }

    private @Nullable RegionResponse scan(RegionPeer peer, RegionRequest read) {
        ScanRequest request = read.getScan();
        byte[] end = ScanPages.endInRegion(request, peer.region());
        if (read.hasRowProgram() && programScans != null) {
            return programScans.tryAnswer(read, end, () -> isAddressed(peer, read.getContext()));
        }
        Page page = reader.scan(
                request.getStart().toByteArray(),
                end,
                false,
                ScanPages.maxRows(request),
                ScanPages.maxBytes(request),
                request.getReadTs());
        // The client continues at the end of the Region that it knows, so the range must not have changed.
        if (page == Page.NOT_SERVED || page.locked() != null || !isAddressed(peer, read.getContext())) {
            return null;
        }
        // The rows may be in any Region that this Store leads. Each is checked like a read of its own.
        return RegionResponse.newBuilder()
                .setScan(request.getPacksRows() ? ScanPages.packedResponse(page) : ScanPages.response(page))
                .addAllReferencedRows(ScanPages.referenced(
                        page,
                        read.getReferences(),
                        key -> reader.get(key, request.getReadTs()).value()))
                .build();
    }
}
