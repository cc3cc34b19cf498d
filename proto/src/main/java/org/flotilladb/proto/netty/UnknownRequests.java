package org.flotilladb.proto.netty;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.UnknownFields;
import org.flotilladb.proto.UnknownRequest;

/** Rejects requests with fields that this release does not know. Without these fields, a request may have another meaning. */
final class UnknownRequests {
    private UnknownRequests() {}

    /**
     * Returns the error response, or null if all fields of the request are known.
     *
     * @param bytes the request as it was received
     */
    static Envelope rejection(Envelope request, ByteBuffer bytes) throws InvalidProtocolBufferException {
        boolean hasError = request.hasRegionRequest() || request.hasPlacementRequest();
        String field = hasError ? UnknownFields.find(request, bytes) : null;
        if (field == null) {
            return null;
        }
        String message = "this node does not know the field " + field
                + " of the request: it runs another release of Flotilla than the sender. Upgrade the older one";
        return DeniedRequests.response(
                request,
                RegionError.newBuilder().setMessage(message).setUnknownRequest(UnknownRequest.getDefaultInstance()),
                PlacementError.newBuilder().setMessage(message));
    }
}
