package io.blockdb.client;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The SHA-256 digest and size of a file. Record it in the ledger to prove later that a file of any size is unchanged,
 * while the file itself is stored elsewhere.
 *
 * @param sha256 the SHA-256 of the file's contents, as 64 lowercase hex digits. It is also the default key
 * @param size the file's size in bytes
 * @param name the file's name, which is informational: {@link #matches} ignores it
 */
public record FileDigest(String sha256, long size, String name) {
    /**
     * Validates the digest and size.
     *
     * @throws IllegalArgumentException if the digest is not 64 lowercase hex digits, or the size is negative
     */
    public FileDigest {
        if (!sha256.matches("[0-9a-f]{64}") || size < 0) {
            throw new IllegalArgumentException(
                    "expected 64 lowercase hex digits and a size from 0, found '" + sha256 + "' and " + size);
        }
    }

    /** Computes the digest of a file by streaming it. The name is the file's name without its directory. */
    public static FileDigest of(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return of(in, String.valueOf(file.getFileName()));
        }
    }

    /** Computes the digest of a stream by reading it to its end. Does not close the stream. */
    public static FileDigest of(InputStream in, String name) throws IOException {
        MessageDigest hash = Sha256.create();
        long size = in.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), hash));
        return new FileDigest(HexFormat.of().formatHex(hash.digest()), size, name);
    }

    /**
     * Returns the JSON object with the digest, size and name, which you can write as a value in any put, batch or
     * transaction.
     */
    public String json() {
        return "{\"sha256\":\"" + sha256 + "\",\"size\":" + size + ",\"name\":\""
                + new String(JsonStringEncoder.getInstance().quoteAsString(name)) + "\"}";
    }

    /**
     * Returns whether a stored value, such as that of a checked receipt, is a JSON object with this file's digest and
     * size.
     *
     * @throws IllegalArgumentException if the value is null, as for a deleted, erased or withheld entry
     */
    public boolean matches(byte @Nullable [] value) {
        if (value == null) {
            throw new IllegalArgumentException("the entry has no value to compare: it is deleted, erased or withheld");
        }
        try {
            JsonReader json = JsonReader.of(value);
            Set<String> seen = new HashSet<>();
            boolean same = true;
            for (String field = json.firstName(); field != null; field = json.nextName()) {
                same &= seen.add(field);
                switch (field) {
                    case "sha256" -> same &= json.string().equals(sha256);
                    case "size" -> same &= json.number() == size;
                    default -> json.skipValue();
                }
            }
            json.end();
            return same && seen.contains("sha256") && seen.contains("size");
        } catch (MalformedException e) {
            return false;
        }
    }

    /**
     * Writes this file's {@link #json} to a table, with the digest as its key. Otherwise like
     * {@link #record(BlockDbClient, Key)}.
     */
    public Commit record(BlockDbClient client, String table) {
        return record(client, Key.of(table, sha256));
    }

    /**
     * Writes this file's {@link #json} under a key. If a write-once key already records the same contents, even with
     * another file name, returns the original commit.
     *
     * @throws RefusedException if a write-once key has another value. That includes the same contents under another
     *     file name if the caller may not read the key
     */
    public Commit record(BlockDbClient client, Key key) {
        try {
            return client.put(key, json());
        } catch (RefusedException e) {
            if (!e.isDuplicateKey()) {
                throw e;
            }
            return client.put(key, check(client, key).map(Revision::value).orElseThrow(() -> e));
        }
    }

    /** Looks up this file in a table, with the digest as its key. Otherwise like {@link #check(BlockDbClient, Key)}. */
    public Optional<Revision> check(BlockDbClient client, String table) {
        return check(client, Key.of(table, sha256));
    }

    /**
     * Returns a key's newest revision if it records this file's digest and size, and otherwise empty. As with
     * {@link BlockDbClient#get}, the result is not proved. For a proof, pass the value of a verified or proved read to
     * {@link #matches}.
     */
    public Optional<Revision> check(BlockDbClient client, Key key) {
        return client.get(key).filter(entry -> matches(entry.value()));
    }
}
