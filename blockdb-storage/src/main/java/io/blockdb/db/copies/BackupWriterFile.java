package io.blockdb.db.copies;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The file in which a server remembers its continuous backup. It has one line for each part of its {@link Content}.
 *
 * <p>A backup copy and a restored directory get only {@link Content#ofCopy}, so they never pass for the server itself.
 *
 * <p>Threading: any thread reads, and one at a time writes.
 */
public record BackupWriterFile(FileSystem fileSystem, Path root) {
    private static final int LINES = 7;
    private static final int LENGTH_MAX = 64 << 10;
    private static final String ENCRYPTED = "encrypted";

    /**
     * What the file says. Each text may be empty.
     *
     * @param id random, so that a restored directory gets another one
     * @param url where the backup was last seen
     * @param keyId of the key that encrypted it
     * @param refusal why release 0.5.0 has refused to start with that URL. Later ones use the file
     *     {@code BACKUP_CONFLICT}
     * @param encrypts whether this database has had a backup key, so that it must not go on without one
     * @param origin the location of the continuous backup of the database that was copied or restored, until a server
     *     here has seen one
     * @param resolved the {@link Bucket#location} of {@code url} at that time, if the two differ
     */
    public record Content(
            String id, String url, String keyId, String refusal, boolean encrypts, String origin, String resolved) {
        /** Of a directory that has no file. */
        public static final Content NONE = new Content("", "", "", "", false, "", "");

        /** Of a backup copy or a restored directory. */
        public static Content ofCopy(boolean encrypts, String origin) {
            return new Content("", "", "", "", encrypts, origin, "");
        }

        /** Where the backup was last seen, as precisely as that is known; empty if nowhere. */
        public String location() {
            return url.isEmpty() || resolved.isEmpty() ? url : resolved;
        }

        /** Records that the server has seen its backup, which takes the place of the {@link #origin}. */
        public Content seenAt(String newUrl, String location, String newKeyId) {
            return new Content(
                    id,
                    newUrl,
                    newKeyId,
                    "",
                    encrypts || !newKeyId.isEmpty(),
                    "",
                    location.equals(newUrl) ? "" : location);
        }

        public Content withoutRefusal() {
            return new Content(id, url, keyId, "", encrypts, origin, resolved);
        }

        public Content withId(String other) {
            return new Content(other, url, keyId, refusal, encrypts, origin, resolved);
        }

        /** Adds the demand for encryption. */
        public Content encrypting() {
            return new Content(id, url, keyId, refusal, true, origin, resolved);
        }

        public byte[] bytes() {
            return String.join("\n", id, url, keyId, refusal, encrypts ? ENCRYPTED : "", origin, resolved)
                    .getBytes(UTF_8);
        }
    }

    public static BackupWriterFile onDisk(Path root) {
        return new BackupWriterFile(new DiskFileSystem(), root);
    }

    public Path path() {
        return root.resolve(DataDirectory.BACKUP_WRITER);
    }

    /** Older releases write fewer lines. There the id of a key is the demand for encryption. */
    public Content read() throws IOException {
        if (!fileSystem.exists(path())) {
            return Content.NONE;
        }
        try (ReadableFile file = fileSystem.openForReading(path())) {
            byte[] bytes = new byte[(int) Math.min(LENGTH_MAX, file.size())];
            int length = Math.max(0, file.read(0, bytes, 0, bytes.length));
            String[] lines = (new String(bytes, 0, length, UTF_8) + "\n".repeat(LINES)).split("\r?\n", -1);
            return new Content(
                    lines[0],
                    lines[1],
                    lines[2],
                    lines[3],
                    !lines[2].isEmpty() || lines[4].equals(ENCRYPTED),
                    lines[5],
                    lines[6]);
        }
    }

    public void write(Content content) throws IOException {
        byte[] bytes = content.bytes();
        AtomicFileWriter.write(
                fileSystem,
                root,
                DataDirectory.BACKUP_WRITER,
                DataDirectory.BACKUP_WRITER_TEMPORARY,
                bytes,
                bytes.length);
    }

    /**
     * Lets a snapshot backup or a restored directory expect the continuous backup and its encryption as this directory
     * does.
     */
    void passOn(Path to) throws IOException {
        BackupWriterFile target = new BackupWriterFile(fileSystem, to);
        Content own = read();
        Content wanted = Content.ofCopy(own.encrypts(), own.url().isEmpty() ? own.origin() : own.location());
        if (!target.read().equals(wanted)) {
            target.write(wanted);
        }
    }
}
