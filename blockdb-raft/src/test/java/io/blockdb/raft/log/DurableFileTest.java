package io.blockdb.raft.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.io.FileSystem;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DurableFileTest {
    @Test
    void theDirectoryIsSyncedAfterADeletion(@TempDir Path directory) throws IOException {
        Path mark = Files.createFile(directory.resolve("ENTERING"));
        List<String> calls = new ArrayList<>();
        FileSystem disk = (FileSystem) Proxy.newProxyInstance(
                FileSystem.class.getClassLoader(), new Class<?>[] {FileSystem.class}, (proxy, method, arguments) -> {
                    assertFalse(Files.exists(mark));
                    return calls.add(method.getName() + " " + arguments[0]);
                });

        DurableFile.delete(disk, mark);

        assertEquals(List.of("syncDirectory " + directory), calls);
    }
}
