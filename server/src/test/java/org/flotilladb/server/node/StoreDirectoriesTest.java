package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.server.node.join.JoinToken;
import org.junit.jupiter.api.Test;

class StoreDirectoriesTest {
    @Test
    void filesOfStoresAreWrittenOnWindows() throws IOException {
        try (FileSystem windows = Jimfs.newFileSystem(Configuration.windows())) {
            Path database = windows.getPath("C:\\shop");
            Path store = StoreDirectories.of(database, 3).get(0);
            assertEquals(3, StoreDirectories.of(database, 0).size());
            try (DataDirectory directory = DataDirectory.open(store)) {
                assertEquals(JoinToken.of(store), JoinToken.of(store));
                directory.setIdentity(1, 2);
            }
            try (DataDirectory directory = DataDirectory.open(store)) {
                assertEquals(2, directory.storeId());
            }
        }
    }
}
