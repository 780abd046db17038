package io.blockdb.cli.imports;

import io.blockdb.imports.SpillStorage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Provides off-heap memory from memory-mapped temporary files in a directory. Each file's disk space is freed when its
 * mapping is garbage-collected.
 */
record SpillFiles(Path directory) implements SpillStorage {
    @Override
    public LongBuffer allocate(int bytes) throws IOException {
        try (FileChannel file = FileChannel.open(
                Files.createTempFile(directory, "blockdb-keys", null),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            // Write zeros to reserve the space. With a sparse file, a full disk would fail a later memory access
            // instead of this call.
            ByteBuffer zeros = ByteBuffer.allocate(Math.min(bytes, 1 << 16));
            while (file.position() < bytes) {
                file.write(zeros.clear());
            }
            return file.map(FileChannel.MapMode.READ_WRITE, 0, bytes)
                    .order(ByteOrder.nativeOrder())
                    .asLongBuffer();
        }
    }
}
