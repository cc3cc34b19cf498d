package org.flotilladb.engine.internal.h2;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.function.LongSupplier;
import org.flotilladb.base.DecodedText;
import org.flotilladb.base.DecodedText.UndecodableException;
import org.flotilladb.engine.keyspace.Causes;
import org.h2.command.Prepared;
import org.h2.command.dml.RunScriptCommand;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;

/** The statements in the file of RUNSCRIPT, which H2 opens, decrypts and splits. Used by one thread. */
public final class ScriptFile implements AutoCloseable {
    private final Prepared command;
    private final DecodedText text;
    private final ScriptStatements reader;

    /** Opens the file of a statement for which {@link #canRead} is true. */
    public ScriptFile(SessionLocal session, String sql) {
        // Only a command may end with a semicolon.
        this(session, CommandTree.first(session.prepareLocal(sql)));
    }

    private ScriptFile(SessionLocal session, Prepared command) {
        session.getUser().checkAdmin();
        this.command = command;
        boolean isOpen = false;
        try {
            text = open();
            reader = new ScriptStatements(text);
            isOpen = true;
        } catch (IOException e) {
            throw DbException.convertIOException(e, null);
        } finally {
            if (!isOpen) {
                close();
            }
        }
    }

    /** H2 offers the decrypted file only as characters. In ISO 8859-1, each of them is one byte. */
    private DecodedText open() throws IOException {
        H2Methods.OPEN_SCRIPT.call(command, StandardCharsets.ISO_8859_1);
        Reader file = (Reader) H2Fields.SCRIPT_READER.get(command);
        InputStream bytes = new InputStream() {
            @Override
            public int read() throws IOException {
                return file.read();
            }

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                char[] chars = new char[length];
                int count = file.read(chars);
                for (int i = 0; i < count; i++) {
                    buffer[offset + i] = (byte) chars[i];
                }
                return count;
            }
        };
        return DecodedText.of(bytes, (Charset) H2Fields.SCRIPT_CHARSET.get(command));
    }

    /** Lets H2 run a RUNSCRIPT itself, after a check of the file. H2 would store U+FFFD for bytes that are not in the encoding. */
    static long runInH2(SessionLocal session, Prepared command, LongSupplier execution) {
        Object named = H2Fields.SCRIPT_CHARSET.get(command);
        try {
            try (ScriptFile file = new ScriptFile(session, command)) {
                while (file.next() != null) {
                    session.checkCanceled();
                }
                H2Fields.SCRIPT_CHARSET.set(command, file.text.charset());
            }
            return execution.getAsLong();
        } finally {
            H2Fields.SCRIPT_CHARSET.set(command, named);
        }
    }

    /** Returns whether the statements of the file mean the same if they are sent one by one, or need a {@link LegacyScript correction}. */
    public static boolean canRead(Prepared statement) {
        return statement instanceof RunScriptCommand
                && statement.getParameters().isEmpty()
                && H2Fields.SCRIPT_HAS_QUIRKS.isSet(statement) == H2Fields.SCRIPT_HAS_VARIABLE_BINARY.isSet(statement);
    }

    /** Whether the statement has FROM_1X, which stands for QUIRKS_MODE and VARIABLE_BINARY. */
    public boolean isOfVersion1() {
        return H2Fields.SCRIPT_HAS_QUIRKS.isSet(command);
    }

    /** Returns the next statement, or null at the end. */
    public String next() {
        try {
            return reader.next();
        } catch (DbException e) {
            UndecodableException cause = Causes.find(e, UndecodableException.class);
            throw cause == null ? e : TextFiles.undecodable("the script", cause, "CHARSET 'windows-1252'");
        }
    }

    @Override
    public void close() {
        H2Methods.CLOSE_SCRIPT.call(command);
    }
}
