package org.flotilladb.proto.login;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.LoginKey;

/**
 * The node's side of SCRAM without TLS. A proof holds only for the addresses that both sides see, so a program between them cannot hide.
 * See docs/internals/loopback.md. For one login, and one thread at a time.
 */
public final class BoundScram {
    private final Login first;
    private final String view;
    private ScramServer scram;
    private byte[] bound;

    /** @param first the first step of the client */
    public BoundScram(Login first, Endpoints endpoints) {
        this.first = first;
        this.view = endpoints.inward();
    }

    /**
     * The key of a password. Its derivation makes guessing slow for a program that has recorded a proof.
     *
     * @param storedHash H2's salted hash, as the catalog has it
     */
    public static byte[] passwordKey(byte[] storedHash, byte[] salt) {
        return ScramFunctions.saltedPassword(HexFormat.of().formatHex(storedHash), salt, ScramVerifier.ITERATIONS);
    }

    /** Returns the step that asks for the proof of a key; null if the first step was not valid. */
    public Login challenge(LoginKey kind, byte[] key, byte[] salt) {
        bound = bind(key, first, view);
        scram = ScramServer.begin(
                ScramVerifier.of(bound, salt, ScramVerifier.ITERATIONS), first.getScram(), LoginCredentials.nonce());
        return scram == null
                ? null
                : Login.newBuilder()
                        .setKey(kind)
                        .setEndpoints(view)
                        .setScram(scram.firstMessage())
                        .build();
    }

    /** Checks the answer to the last challenge. Returns the signature of the node, or null if the proof is wrong. */
    public String finish(Login answer) {
        return scram.finish(answer.getScram());
    }

    /** After a right proof: the key that must protect the further frames; empty if the connection is direct. */
    public ByteString sealKey() {
        return sealKey(bound, first, view, scram.firstMessage());
    }

    static byte[] bind(byte[] key, Login first, String viewOfNode) {
        StringBuilder facts = new StringBuilder();
        for (String fact : new String[] {first.getEndpoints(), viewOfNode, first.getDatabase(), first.getUser()}) {
            facts.append(fact.getBytes(StandardCharsets.UTF_8).length)
                    .append(':')
                    .append(fact);
        }
        return ScramFunctions.hmac(key, facts.toString());
    }

    /** @param challenge has the nonces of both sides */
    static ByteString sealKey(byte[] bound, Login first, String viewOfNode, String challenge) {
        return first.getEndpoints().equals(viewOfNode)
                ? ByteString.EMPTY
                : ByteString.copyFrom(ScramFunctions.hmac(bound, "Seal Key " + challenge));
    }
}
