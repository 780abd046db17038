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
 * The file {@code BACKUP_WRITER}, in which a server records its identity and which continuous backup it uses. It has
 * one line for each component of {@link Content}.
 *
 * <p>A snapshot backup and a restored directory get only {@link Content#ofCopy}, so they are never mistaken for the
 * original server.
 *
 * <p>Any thread may read, but only one at a time may write.
 */
public record BackupWriterFile(FileSystem fileSystem, Path root) {
    private static final int LINES = 7;
    private static final int LENGTH_MAX = 64 << 10;
    private static final String ENCRYPTED = "encrypted";

    /**
     * The content of the file. Each string may be empty.
     *
     * @param id the server's random id, which a restored directory does not inherit
     * @param url where the continuous backup was last seen
     * @param keyId the id of the key that encrypted that backup
     * @param refusal why release 0.5.0 has rejected starting with that URL. Later releases use the file
     *     {@code BACKUP_CONFLICT}
     * @param encrypts whether this database has had a backup encryption key, so that it must not continue without one
     * @param origin in a snapshot backup or a restored directory, the location of the original database's continuous
     *     backup. Cleared once a server here has seen a backup
     * @param resolved the {@link Bucket#location} of {@code url} when it was last seen, if the two differ
     */
    public record Content(
            String id, String url, String keyId, String refusal, boolean encrypts, String origin, String resolved) {
        /** The content that is assumed if the file does not exist. */
        public static final Content NONE = new Content("", "", "", "", false, "", "");

        /**
         * Returns the content for a snapshot backup or a restored directory, which has no server id and has not seen a
         * continuous backup.
         */
        public static Content ofCopy(boolean encrypts, String origin) {
            return new Content("", "", "", "", encrypts, origin, "");
        }

        /**
         * Returns where the continuous backup was last seen: its resolved location if known, and otherwise its URL.
         * Empty if none was seen.
         */
        public String location() {
            return url.isEmpty() || resolved.isEmpty() ? url : resolved;
        }

        /**
         * Returns this content updated for a continuous backup that the server has just seen. That backup replaces the
         * {@link #origin}.
         */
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

        /** Returns this content with backup encryption marked as required. */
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

    /**
     * Reads the file, or returns {@link Content#NONE} if it does not exist. Older releases write fewer lines, and in
     * their files a key id implies that encryption is required.
     */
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
     * Writes this file into a snapshot backup or a restored directory, so that a server on that directory expects the
     * same continuous backup and encryption.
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
