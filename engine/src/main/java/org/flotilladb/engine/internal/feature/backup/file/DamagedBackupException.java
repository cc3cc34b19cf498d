package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;

/** A backup cannot be used, because its file or a file that it needs is damaged, incomplete or missing. */
public final class DamagedBackupException extends IOException {
    private static final long serialVersionUID = 1L;

    private boolean isOfLog;

    /** @param problem continues a sentence that begins with the name of the file */
    DamagedBackupException(PlacedFile file, String problem) {
        super("The file " + file + " " + problem + ".");
    }

    DamagedBackupException(String message) {
        super(message);
    }

    DamagedBackupException ofLog() {
        isOfLog = true;
        return this;
    }

    /** Whether the file is one of the log, so that earlier times of the same backup may be intact. */
    public boolean isOfLog() {
        return isOfLog;
    }
}
