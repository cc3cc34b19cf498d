package org.flotilladb.engine.internal.feature.backup.place;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.flotilladb.base.TemporaryFile;
import org.flotilladb.base.TemporarySpace;

/** Files that a restore needs for a while, and that a killed process does not leave behind. A name is any text. Thread-safe. */
public final class TemporaryPlace implements BackupPlace, AutoCloseable {
    private final Map<String, TemporaryFile> files = new ConcurrentHashMap<>();

    @Override
    public String locate(String name) {
        return name;
    }

    @Override
    public boolean contains(BackupPlace other) {
        return equals(other);
    }

    @Override
    public BackupPlace below(String name) {
        throw new UnsupportedOperationException("temporary files have no folders");
    }

    @Override
    public List<String> list() {
        return List.copyOf(files.keySet());
    }

    private TemporaryFile file(String name) throws NoSuchFileException {
        TemporaryFile file = files.get(name);
        if (file == null) {
            throw new NoSuchFileException(name);
        }
        return file;
    }

    @Override
    public long sizeBytes(String name) throws IOException {
        return file(name).sizeBytes();
    }

    @Override
    public InputStream read(String name, long offset, long lengthBytes) throws IOException {
        return file(name).input(offset);
    }

    @Override
    public NewFile create(String name) throws IOException {
        TemporaryFile file = new TemporaryFile(".changes", TemporarySpace.unlimited());
        return new NewFile() {
            @Override
            public OutputStream content() {
                return file.output("The log");
            }

            @Override
            public void discardOthers(Predicate<String> names) {}

            @Override
            public void publish() {
                files.put(name, file);
            }

            @Override
            public void close() {
                if (!file.equals(files.get(name))) {
                    file.close();
                }
            }
        };
    }

    @Override
    public void delete(String name) {
        TemporaryFile file = files.remove(name);
        if (file != null) {
            file.close();
        }
    }

    @Override
    public void close() {
        list().forEach(this::delete);
    }
}
