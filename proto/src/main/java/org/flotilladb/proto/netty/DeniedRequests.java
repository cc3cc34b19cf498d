package org.flotilladb.proto.netty;

import org.flotilladb.proto.ChangeRefused;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.SessionResponse;
import org.flotilladb.proto.SqlFailure;

/** Answers requests for which the user of a connection has no rights. */
final class DeniedRequests {
    private DeniedRequests() {}

    static Envelope response(Envelope request, String reason) {
        if (request.hasSessionRequest()) {
            return Envelope.newBuilder()
                    .setSessionResponse(SessionResponse.newBuilder()
                            .setFailure(
                                    SqlFailure.newBuilder().setMessage(reason).setState("42501")))
                    .build();
        }
        return response(
                request,
                RegionError.newBuilder()
                        .setMessage(reason)
                        .setChangeRefused(ChangeRefused.newBuilder().setReason(reason)),
                PlacementError.newBuilder().setRefused(true).setMessage(reason));
    }

    /** Returns the error that fits the kind of the request. */
    static Envelope response(Envelope request, RegionError.Builder ofRegion, PlacementError.Builder ofPlacement) {
        Envelope.Builder response = Envelope.newBuilder();
        return (request.hasRegionRequest()
                        ? response.setRegionResponse(RegionResponse.newBuilder().setError(ofRegion))
                        : response.setPlacementResponse(
                                PlacementResponse.newBuilder().setError(ofPlacement)))
                .build();
    }
}
