package io.blockdb.postgres.authors;

import io.blockdb.text.FileFailure;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;
import org.jspecify.annotations.Nullable;

/**
 * An unbounded FIFO queue of serialised items that spills to disk. The first and last blocks are in memory, and those
 * between them in a temporary file. Items can contain excluded columns and erased values, so the file is encrypted with
 * keys that exist only in this process.
 *
 * <p>Threading: not thread-safe.
 */
public final class Spool implements Closeable {

    private static final int BLOCK_BYTES = 4 << 20;

    private final Path directory;
    private final Deque<Block> blocks = new ArrayDeque<>();
    private ByteArrayOutputStream tail = new ByteArrayOutputStream();
    private ByteArrayInputStream head = new ByteArrayInputStream(new byte[0]);
    private @Nullable FileChannel file;

    public interface Item {
        void writeTo(DataOutput out) throws IOException;
    }

    /**
     * The location and AES key of one block in the temporary file. No item spans two blocks. Each block has its own
     * key, so every CTR counter can safely start at zero.
     */
    private record Block(long offset, int length, SecretKey key) {
        void crypt(int mode, byte[] bytes) throws GeneralSecurityException {
            Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
            cipher.init(mode, key, new IvParameterSpec(new byte[cipher.getBlockSize()]));
            cipher.doFinal(bytes, 0, length, bytes);
        }
    }

    public Spool(Path directory) {
        this.directory = directory;
    }

    public boolean isEmpty() {
        return head.available() == 0 && blocks.isEmpty() && tail.size() == 0;
    }

    public void add(Item item) throws IOException {
        if (tail.size() >= BLOCK_BYTES) {
            store(takeTail());
        }
        item.writeTo(new DataOutputStream(tail));
    }

    /** Returns an input positioned at the oldest item. The caller must read exactly that one item. */
    public DataInput next() throws IOException {
        if (head.available() == 0) {
            head = new ByteArrayInputStream(blocks.isEmpty() ? takeTail() : load(blocks.remove()));
        }
        return new DataInputStream(head);
    }

    private byte[] takeTail() {
        byte[] bytes = tail.toByteArray();
        tail = new ByteArrayOutputStream();
        return bytes;
    }

    private void store(byte[] bytes) throws IOException {
        try {
            if (file == null) {
                file = FileChannel.open(
                        Files.createTempFile(directory, "blockdb-follow", ".changes"),
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE,
                        StandardOpenOption.DELETE_ON_CLOSE);
            }
            Block block = new Block(
                    file.size(), bytes.length, KeyGenerator.getInstance("AES").generateKey());
            block.crypt(Cipher.ENCRYPT_MODE, bytes);
            for (ByteBuffer rest = ByteBuffer.wrap(bytes); rest.hasRemaining(); ) {
                file.write(rest, block.offset() + rest.position());
            }
            blocks.add(block);
        } catch (IOException | GeneralSecurityException e) {
            throw failure(e);
        }
    }

    private byte[] load(Block block) throws IOException {
        try {
            byte[] bytes = new byte[block.length()];
            FileChannel channel = Objects.requireNonNull(file).position(block.offset());
            new DataInputStream(Channels.newInputStream(channel)).readFully(bytes);
            block.crypt(Cipher.DECRYPT_MODE, bytes);
            return bytes;
        } catch (IOException | GeneralSecurityException e) {
            throw failure(e);
        }
    }

    private IOException failure(Exception cause) {
        return new IOException(
                "a large transaction needs a temporary file in " + directory + ": " + FileFailure.text(cause)
                        + ". Free space there, or set -Djava.io.tmpdir in BLOCKDB_JAVA_OPTS",
                cause);
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
