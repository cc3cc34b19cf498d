package org.flotilladb.engine.internal.feature.backup.file;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;
import org.flotilladb.engine.internal.feature.backup.place.TemporaryPlace;

/**
 * The last change of each key in a part of the log, in temporary files. A day has thousands of files, so it merges them in stages: some
 * files into a run, and as many runs into a longer one. Used by one thread.
 */
public final class FoldedLog implements Closeable {
    private static final int MERGED_FILES = 32;
    private static final long REPORT_MS = 200;
    private static final int COPY_BYTES = 1 << 16;

    private final TemporaryPlace temporary = new TemporaryPlace();
    private final RestorePoint point;
    private final Passphrase passphrase;
    private final ReadProgress progress;

    /** The newest first. */
    private final List<BackupFile> runs = new ArrayList<>();

    private final int mergedFiles;
    private int writtenRuns;
    private long fetchedBytes;

    public FoldedLog(RestorePoint point, Passphrase passphrase, BackupListener listener) {
        this(point, passphrase, listener, MERGED_FILES);
    }

    FoldedLog(RestorePoint point, Passphrase passphrase, BackupListener listener, int mergedFiles) {
        this.mergedFiles = mergedFiles;
        this.point = point;
        this.passphrase = passphrase;
        this.progress = new ReadProgress("Reading the log", 0, listener);
    }

    /** Reads and checks the files. The workers fetch several at a time, because each takes round trips to a bucket. */
    public void read(Executor workers) throws IOException {
        List<LogFile> log = point.log().stream()
                .filter(file -> file.content() != LogFile.Content.EMPTY)
                .toList();
        try {
            for (int first = 0, groups = 1; first < log.size(); first += mergedFiles, groups++) {
                List<FutureTask<BackupFile>> copies =
                        log.subList(first, Math.min(log.size(), first + mergedFiles)).stream()
                                .map(file -> new FutureTask<>(() -> fetch(file)))
                                .toList();
                copies.forEach(workers::execute);
                for (FutureTask<BackupFile> copy : copies) {
                    runs.add(0, await(copy));
                    fetchedBytes += runs.get(0).sizeBytes();
                }
                mergeNewest(copies.size(), workers);
                for (int rest = groups; rest % mergedFiles == 0; rest /= mergedFiles) {
                    mergeNewest(mergedFiles, workers);
                }
            }
        } catch (DamagedBackupException e) {
            throw e.ofLog();
        }
    }

    private BackupFile fetch(LogFile file) throws IOException {
        BackupFile backup = point.chain().newest();
        PlacedFile source = file.in(backup.path().place());
        long sizeBytes = source.place().sizeBytes(source.name());
        try (InputStream in = source.place().read(source.name(), 0, sizeBytes);
                BackupPlace.NewFile copy = temporary.create(source.toString())) {
            OutputStream out = copy.content();
            for (long leftBytes = sizeBytes; leftBytes > 0; leftBytes -= COPY_BYTES) {
                out.write(in.readNBytes((int) Math.min(leftBytes, COPY_BYTES)));
            }
            copy.publish();
        }
        BackupFile copy = BackupFile.read(new PlacedFile(temporary, source.toString()));
        if (!file.describes(copy.header())
                || (backup.header().seal() != null && copy.header().seal() == null)) {
            throw new DamagedBackupException(source, "was replaced by another file");
        }
        return copy;
    }

    private BackupFile await(FutureTask<BackupFile> copy) throws IOException {
        while (true) {
            progress.report();
            try {
                return copy.get(REPORT_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                // The place limits the time of each request.
            } catch (ExecutionException e) {
                throw e.getCause() instanceof IOException cause
                        ? cause
                        : new IOException(e.getCause().getMessage(), e.getCause());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("the restore was interrupted");
            }
        }
    }

    private void mergeNewest(int count, Executor workers) throws IOException {
        List<BackupFile> inputs = runs.subList(0, count);
        String name = "run " + ++writtenRuns + " of the log";
        BackupFile.Header header = BackupFile.Header.ofLog(point.log().get(0), "", Lineage.UNKNOWN, null);
        try (EntryMerge entries = new EntryMerge(inputs, passphrase, point::upToTs);
                BackupPlace.NewFile run = temporary.create(name)) {
            EntryWriter out = new EntryWriter(run.content(), header, Passphrase.NONE, workers);
            while (entries.next()) {
                entries.copyTo(out);
                progress.add(entries.key(), entries.value());
            }
            out.finish();
            run.publish();
        }
        inputs.forEach(input -> temporary.delete(input.path().name()));
        inputs.clear();
        runs.add(0, BackupFile.read(new PlacedFile(temporary, name)));
    }

    public long fetchedBytes() {
        return fetchedBytes;
    }

    List<BackupFile> runs() {
        return runs;
    }

    @Override
    public void close() {
        temporary.close();
    }
}
