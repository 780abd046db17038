package io.blockdb.io;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Each guard of a directory by itself, after the host program has dropped the POSIX lock. */
@EnabledOnOs(OS.LINUX)
final class DirectoryLockTest {
    private final FileSystem files = new DiskFileSystem();

    @TempDir
    private Path directory;

    @Test
    @Tag("gate")
    void aWriterThatHasDroppedItsLockKeepsOthersOutUntilItIsKilled() throws Exception {
        Process writer = DiskProcess.start(List.of(), "own", directory.toString());
        try (var output = DiskProcess.output(writer)) {
            assertEquals("locked", output.readLine());
            try (FileSystem.Lock dropped = files.lock(lockFile(), false)) {
                assertNotNull(dropped);
            }
            assertNull(DirectoryLock.exclusive(files, directory));
            assertNull(DirectoryLock.shared(files, directory));
            // An older release keeps only the lock file open.
            Files.copy(Files.move(ownerFile(), directory.resolve("aside")), ownerFile());
            assertNull(DirectoryLock.exclusive(files, directory));
            Files.delete(lockFile());
            assertNull(DirectoryLock.exclusive(files, directory));
        } finally {
            writer.destroyForcibly().waitFor();
        }
        lock(directory).close();
    }

    @Test
    @Tag("gate")
    void aCheckTakesADroppedLockBack() throws Exception {
        try (DirectoryLock lock = lock(directory)) {
            Files.newInputStream(lockFile()).close();
            assertEquals("locked", DiskProcess.ask("lock", lockFile().toString(), "exclusive"));
            lock.check();
            assertEquals("refused", DiskProcess.ask("lock", lockFile().toString(), "exclusive"));
        }
        assertEquals("locked", DiskProcess.ask("own", directory.toString()), "this process lives, but has closed it");
    }

    @Test
    @Tag("gate")
    void aLockThatAnotherProcessHasTakenStaysLost() throws Exception {
        try (DirectoryLock lock = lock(directory)) {
            Files.newInputStream(lockFile()).close();
            Process other = DiskProcess.start(List.of(), "lock", lockFile().toString(), "exclusive");
            try (var output = DiskProcess.output(other)) {
                assertEquals("locked", output.readLine());
                assertThrows(LockLostException.class, lock::check);
            } finally {
                other.destroyForcibly().waitFor();
            }
            assertThrows(LockLostException.class, lock::check);
        }
    }

    @Test
    void aDeletedLockFileLetsNobodyIn() throws IOException {
        try (DirectoryLock lock = lock(directory)) {
            Files.delete(lockFile());
            assertNull(DirectoryLock.exclusive(files, directory));
            lock.check();
            assertNull(files.lock(lockFile(), false), "it has locked a new file");
        }
    }

    @Test
    void aReusedProcessIdKeepsNobodyOut() throws IOException {
        ProcessHandle self = ProcessHandle.current();
        DirectoryLock earlier = lock(directory);
        String text = Files.readString(ownerFile());
        earlier.close();
        for (ProcessHandle living : List.of(self, self.parent().orElseThrow())) {
            Files.writeString(ownerFile(), text.replaceFirst("\\d+", Long.toString(living.pid())));
            InputStream onlyReading = Files.newInputStream(ownerFile());
            try (onlyReading) {
                lock(directory).close();
            }
        }
    }

    @Test
    void aCopyOfALiveDirectoryIsFree(@TempDir Path copy) throws IOException {
        try (DirectoryLock lock = lock(directory)) {
            Files.copy(lockFile(), copy.resolve("LOCK"));
            Files.copy(ownerFile(), copy.resolve("OWNER"));
            lock(copy).close();
            lock.check();
        }
    }

    @Test
    void aWriterThatHasLostItsLockChangesNothing() throws Exception {
        Path old = directory.resolve("old");
        Path fresh = directory.resolve("new");
        try (DirectoryLock lock = lock(directory);
                WritableFile file = lock.fence(files).create(old)) {
            FileSystem fenced = lock.fence(files);
            file.write(0, new byte[] {'a'}, 0, 1);
            Files.delete(ownerFile());
            Files.writeString(ownerFile(), "process 1 on host other\n");
            await("the end of the lease", () -> isLost(lock));
            for (Executable change : List.<Executable>of(
                    () -> file.write(0, new byte[] {'b'}, 0, 1),
                    () -> file.truncate(0),
                    () -> fenced.openForWriting(old),
                    () -> fenced.create(fresh),
                    () -> fenced.createPrivate(fresh),
                    () -> fenced.createDirectories(fresh),
                    () -> fenced.link(old, fresh),
                    () -> fenced.rename(old, fresh),
                    () -> fenced.move(old, fresh),
                    () -> fenced.delete(old))) {
                String message = assertThrows(LockLostException.class, change).getMessage();
                assertTrue(message.contains("it now names process 1 on host other"), message);
                assertFalse(message.contains("verify"), message);
            }
        }
        assertEquals(List.of("LOCK", "OWNER", "old"), files.list(directory));
        assertEquals("a", Files.readString(old));
    }

    @Test
    void aMovedDirectoryIsNotCreatedAgain() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        try (DirectoryLock lock = lock(data)) {
            Files.move(data, directory.resolve("moved"));
            String message = assertThrows(LockLostException.class, lock::check).getMessage();
            assertTrue(message.contains("Move it back"), message);
        }
        assertEquals(List.of("moved"), files.list(directory));
    }

    @Test
    void aWriteDuringWhichTheLockWasLostFails() throws IOException {
        Path path = Files.createFile(directory.resolve("file"));
        FileSystem fenced = new FencedFileSystem(files, () -> {
            if (Files.size(path) > 0) {
                throw new LockLostException("lost");
            }
        });
        try (WritableFile file = fenced.openForWriting(path)) {
            IOException late = assertThrows(LockLostException.class, () -> file.write(0, new byte[1], 0, 1));
            assertTrue(late.getMessage().endsWith("run 'verify'"), late.getMessage());
        }
    }

    /** The compiler would accept that a new default method never reaches the disk. */
    @Test
    void theFenceForwardsEveryMethod() throws NoSuchMethodException {
        for (Method method : FileSystem.class.getMethods()) {
            Method found = FencedFileSystem.class.getMethod(method.getName(), method.getParameterTypes());
            assertEquals(FencedFileSystem.class, found.getDeclaringClass(), method.getName());
        }
    }

    private DirectoryLock lock(Path locked) throws IOException {
        DirectoryLock lock = DirectoryLock.exclusive(files, locked);
        assertNotNull(lock);
        return lock;
    }

    private static boolean isLost(DirectoryLock lock) throws IOException {
        try {
            lock.check();
            return false;
        } catch (LockLostException e) {
            return true;
        }
    }

    private Path lockFile() {
        return directory.resolve("LOCK");
    }

    private Path ownerFile() {
        return directory.resolve("OWNER");
    }
}
