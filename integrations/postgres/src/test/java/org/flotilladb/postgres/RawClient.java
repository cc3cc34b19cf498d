package org.flotilladb.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.StringJoiner;
import org.flotilladb.postgres.wire.ClientMessage;
import org.flotilladb.postgres.wire.MessageBody;
import org.flotilladb.postgres.wire.PgException;

/** Sends single messages, also those that no driver would. */
final class RawClient implements AutoCloseable {
    final Socket socket;

    /** Of the last call of {@link #responses}. */
    final List<byte[]> values = new ArrayList<>();

    private final DataInputStream in;

    RawClient(int port) throws IOException {
        socket = new Socket("127.0.0.1", port);
        socket.setSoTimeout(120_000);
        socket.setTcpNoDelay(true);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    }

    RawClient start(String user, String database) throws IOException {
        byte[] body = new MessageBody()
                .int32(3 << 16)
                .string("user")
                .string(user)
                .string("database")
                .string(database)
                .int8(0)
                .toBytes();
        return write(ByteBuffer.allocate(4 + body.length)
                .putInt(4 + body.length)
                .put(body)
                .array());
    }

    RawClient logIn(String user, String password, String database) throws IOException {
        assertEquals(
                "R R K Z:I",
                start(user, database)
                        .send('p', new MessageBody().string(password))
                        .responses());
        return this;
    }

    RawClient write(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
        return this;
    }

    RawClient send(char type, MessageBody body) throws IOException {
        return send(type, body.toBytes());
    }

    RawClient send(char type, byte[] body) throws IOException {
        return write(ByteBuffer.allocate(5 + body.length)
                .put((byte) type)
                .putInt(4 + body.length)
                .put(body)
                .array());
    }

    String query(String sql) throws IOException {
        return send('Q', new MessageBody().string(sql)).responses();
    }

    RawClient parse(String name, String sql) throws IOException {
        return send('P', new MessageBody().string(name).string(sql).int16(0));
    }

    /** @param format of the parameters and the result: 0 for text, and 1 for binary */
    RawClient bind(String portal, String statement, int format, byte[]... parameters) throws IOException {
        MessageBody body = new MessageBody()
                .string(portal)
                .string(statement)
                .int16(1)
                .int16(format)
                .int16(parameters.length);
        Arrays.stream(parameters).forEach(body::value);
        return send('B', body.int16(1).int16(format));
    }

    RawClient execute(String portal, int maxRows) throws IOException {
        return send('E', new MessageBody().string(portal).int32(maxRows));
    }

    String sync() throws IOException {
        return send('S', new MessageBody()).responses();
    }

    /** Returns the types of the messages up to ReadyForQuery or the end, with states and statuses. It omits the reports of settings. */
    String responses() throws IOException {
        StringJoiner types = new StringJoiner(" ");
        values.clear();
        for (int type = in.read(); type >= 0; type = in.read()) {
            ClientMessage message = new ClientMessage((char) type, in.readNBytes(in.readInt() - 4));
            try {
                if (type == 'Z') {
                    return types.add("Z:" + (char) message.int8()).toString();
                } else if (type == 'E' || type == 'N') {
                    while (message.int8() != 'C') {
                        message.string();
                    }
                    types.add((char) type + ":" + message.string());
                } else if (type != 'S') {
                    types.add(Character.toString(type));
                }
                for (int count = type == 'D' ? message.int16() : 0; count > 0; count--) {
                    values.add(message.value());
                }
            } catch (PgException e) {
                throw new AssertionError("the port has sent a malformed message " + (char) type, e);
            }
        }
        return types.add("end").toString();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
