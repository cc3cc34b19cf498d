package org.flotilladb.region.storage.rocksdb;

import java.io.File;
import java.nio.file.Path;
import org.rocksdb.Env;
import org.rocksdb.RocksMemEnv;

/** The two databases of a Store, with their files in the memory of this process. One thread opens and closes them. */
public final class RocksInMemory implements AutoCloseable {
    private static final long CACHE_BYTES = 1 << 20;

    static {
        NativeLibrary.load();
    }

    private final Env files = new RocksMemEnv(Env.getDefault());

    /** In memory, RocksDB needs a name that begins with a slash, also on Windows. */
    static String name(Path directory) {
        return directory.toString().replace(File.separatorChar, '/');
    }

    public RocksLogStore openLogs() {
        return new RocksLogStore(Path.of("/log"), files);
    }

    public RocksKvStore openData() {
        return new RocksKvStore(Path.of("/data"), CACHE_BYTES, files);
    }

    /** The databases must be closed. */
    @Override
    public void close() {
        files.close();
    }
}
