package org.flotilladb.server.cli.shell.terminal;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the first screen of a result. If more follows, it starts the pager. A write then waits while the user reads,
 * and fails when the user has left the pager. Used by one thread.
 */
final class PagerStream extends OutputStream {
    /** The summary and the next prompt follow a result. */
    private static final int RESERVED_ROWS = 2;

    private final OutputStream screen;
    private final int columns;
    private final ProcessBuilder program;
    private final ByteArrayOutputStream held = new ByteArrayOutputStream();
    private OutputStream target;
    private @Nullable Process pager;
    private int freeRows;
    private int column;

    /** @param rows the height of the screen, or 0 for no pager */
    PagerStream(OutputStream screen, int rows, int columns, ProcessBuilder program) {
        this.screen = screen;
        this.columns = columns;
        this.program = program;
        this.freeRows = rows - RESERVED_ROWS;
        this.target = rows == 0 ? screen : held;
    }

    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        target.write(bytes, offset, length);
        if (target == held && !fits(bytes, offset, length)) {
            try {
                pager = program.start();
                target = pager.getOutputStream();
            } catch (IOException e) {
                // A system without sh still shows the rows.
                target = screen;
            }
            held.writeTo(target);
        }
    }

    /** It counts bytes for columns. That is too much for colors and other scripts, but less ends if one screen is enough. */
    private boolean fits(byte[] bytes, int offset, int length) {
        for (int i = offset; i < offset + length; i++) {
            if (bytes[i] == '\n' || ++column > columns) {
                freeRows--;
                column = 0;
            }
        }
        return freeRows >= 0;
    }

    @Override
    public void flush() throws IOException {
        target.flush();
    }

    @Override
    public void close() throws IOException {
        if (pager != null) {
            try {
                target.close();
            } finally {
                pager.onExit().join();
            }
        } else if (target == held) {
            target = screen;
            held.writeTo(screen);
        }
        screen.flush();
    }
}
