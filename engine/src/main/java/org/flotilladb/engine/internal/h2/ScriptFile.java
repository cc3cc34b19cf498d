package org.flotilladb.engine.internal.h2;

import java.io.IOException;
import java.io.Reader;
import java.nio.charset.Charset;
import org.h2.command.Prepared;
import org.h2.command.dml.RunScriptCommand;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;

/** The statements in the file of RUNSCRIPT, which H2 opens, decrypts and splits. Used by one thread. */
public final class ScriptFile implements AutoCloseable {
    private final Prepared command;
    private final Charset charset;
    private final ScriptStatements reader;

    /** Opens the file of a statement for which {@link #canRead} is true. */
    public ScriptFile(SessionLocal session, String sql) {
        session.getUser().checkAdmin();
        // Only a command may end with a semicolon.
        command = CommandTree.first(session.prepareLocal(sql));
        charset = (Charset) H2Fields.SCRIPT_CHARSET.get(command);
        boolean isOpen = false;
        try {
            H2Methods.OPEN_SCRIPT.call(command, ScriptDecoder.BYTES);
            reader = new ScriptStatements(ScriptDecoder.decode((Reader) H2Fields.SCRIPT_READER.get(command), charset));
            isOpen = true;
        } catch (IOException e) {
            throw DbException.convertIOException(e, null);
        } finally {
            if (!isOpen) {
                close();
            }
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
        long line = reader.line();
        String sql = reader.next();
        return sql == null ? null : ScriptDecoder.check(sql, line, charset);
    }

    @Override
    public void close() {
        H2Methods.CLOSE_SCRIPT.call(command);
    }
}
