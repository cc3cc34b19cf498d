package org.flotilladb.proto.login;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import org.flotilladb.base.LocalFiles;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(OS.WINDOWS)
class AccountSecretTest {
    @TempDir
    private Path home;

    @TempDir
    private Path temporary;

    private Path file;
    private AccountSecret secret;

    @BeforeEach
    void findFile() {
        file = home.resolve(".flotilla/secret");
        secret = AccountSecret.in(home, temporary);
    }

    @Test
    void nodeCreatesPrivateFileThatClientsRead() throws Exception {
        assertNull(secret.read());
        byte[] created = secret.readOrCreate();
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        assertArrayEquals(created, AccountSecret.in(home, temporary).read());
        Files.delete(file);
        assertFalse(Arrays.equals(created, secret.readOrCreate()));
    }

    @Test
    void accountWithoutWritableHomeUsesTemporaryDirectory() throws Exception {
        Files.createFile(file.getParent());
        byte[] created = secret.readOrCreate();
        assertArrayEquals(created, secret.read());
        assertArrayEquals(created, AccountSecret.in(Path.of("?"), temporary).readOrCreate());

        secret = AccountSecret.in(home, file.getParent());
        assertRefused("set FLOTILLA_SECRET_FILE");
    }

    @Test
    void fileThatOthersMayUseIsRefused() throws Exception {
        secret.readOrCreate();
        for (String mode : new String[] {"rw-r-----", "rw----r--", "rw-----w-"}) {
            LocalFiles.setMode(file, mode);
            assertRefused("is open to other accounts");
        }
    }

    @Test
    void linkAndShortSecretAreRefused() throws Exception {
        secret.readOrCreate();
        Path moved = Files.move(file, home.resolve("moved"));
        Files.createSymbolicLink(file, moved);
        assertRefused("regular file");

        Files.delete(file);
        Files.move(Files.writeString(moved, "short"), file);
        assertRefused("fewer than 32");
    }

    @Test
    @EnabledIfSystemProperty(named = "user.name", matches = "root", disabledReason = "only root may give a file away")
    void rootRefusesFileOfAnotherAccount() throws Exception {
        secret.readOrCreate();
        Files.setAttribute(file, "unix:uid", 65534);
        assertRefused("belongs to another account");
    }

    @Test
    void namedFileMayBeLinkAndBelongToGroup() throws Exception {
        byte[] created = secret.readOrCreate();
        LocalFiles.setMode(file, "r--r-----");
        secret = AccountSecret.of(
                Files.createSymbolicLink(home.resolve("link"), file).toString());
        assertArrayEquals(created, secret.read());
        LocalFiles.setMode(file, "r--r--r--");
        assertRefused("is open to other accounts");
    }

    private void assertRefused(String reason) {
        String message = assertThrows(AccountSecret.UnusableException.class, secret::readOrCreate)
                .getMessage();
        assertTrue(message.contains(reason), message);
    }
}
