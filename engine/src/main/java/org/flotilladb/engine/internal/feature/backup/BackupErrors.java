package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.sql.SQLException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.feature.backup.file.DamagedBackupException;
import org.flotilladb.engine.internal.feature.backup.s3.BucketException;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;

/** Converts the errors of backups and restores to the SQL errors that users see. Stateless. */
public final class BackupErrors {
    private BackupErrors() {}

    /** Work on files and on the key space. */
    @FunctionalInterface
    public interface Work<T> {
        T run() throws IOException, SQLException;
    }

    /** @param path the file or directory that messages name; null if the work uses none */
    public static <T> T converted(Object path, Work<T> work) throws SQLException {
        try {
            return work.run();
        } catch (DamagedBackupException e) {
            throw damaged(
                    e, "Use another copy of the file, or an earlier " + (e.isOfLog() ? "time with --at." : "backup."));
        } catch (IOException e) {
            throw error("Cannot use " + path + " for backups: " + reason(e) + ".", ErrorCode.IO_EXCEPTION_1, e);
        } catch (KeySpaceException e) {
            // A session would repeat the whole backup after an error whose cause is a conflict.
            Throwable cause = e.kind() == FailureKind.CONFLICT ? e.getCause() : e;
            throw new SQLException(e.getMessage(), e.kind().sqlState(), e.errorCode(), cause);
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    static SQLException damaged(DamagedBackupException e, String advice) {
        return error(e.getMessage() + " " + advice, ErrorCode.FILE_CORRUPTED_1, e);
    }

    private static SQLException error(String message, int code, IOException cause) {
        return new SQLException(message, String.valueOf(code), code, cause);
    }

    private static String reason(IOException e) {
        if (e instanceof NoSuchFileException missing) {
            return missing.getFile() + " does not exist. Check the path";
        }
        if (e instanceof AccessDeniedException denied) {
            return "this process may not access " + denied.getFile() + ". Check its permissions";
        }
        if (e instanceof BucketException) {
            return e.getMessage();
        }
        if (e instanceof FileAlreadyExistsException || e instanceof NotDirectoryException) {
            return ((FileSystemException) e).getFile() + " is no directory. Choose another path";
        }
        return (e.getMessage() == null ? e.toString() : e.getMessage()) + ". Check the path and its disk";
    }

    static KeySpaceException refused(String message) {
        return new KeySpaceException(FailureKind.REFUSED, message);
    }
}
