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
 * Stands for a file of any size in the ledger. The file itself stays elsewhere.
 *
 * @param sha256 of its bytes, as 64 lowercase hex digits. It is also the usual key
 * @param size the number of its bytes
 * @param name for people; no comparison uses it
 */
public record FileDigest(String sha256, long size, String name) {
    /** @throws IllegalArgumentException if no file can have this digest and size */
    public FileDigest {
        if (!sha256.matches("[0-9a-f]{64}") || size < 0) {
            throw new IllegalArgumentException(
                    "expected 64 lowercase hex digits and a size from 0, found '" + sha256 + "' and " + size);
        }
    }

    /** Reads a file in little memory. Its name is recorded without the folder. */
    public static FileDigest of(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return of(in, String.valueOf(file.getFileName()));
        }
    }

    /** Reads a stream to its end, and leaves it open. */
    public static FileDigest of(InputStream in, String name) throws IOException {
        MessageDigest hash = Sha256.create();
        long size = in.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), hash));
        return new FileDigest(HexFormat.of().formatHex(hash.digest()), size, name);
    }

    /** The value that records the file, for any put, batch or transaction. */
    public String json() {
        return "{\"sha256\":\"" + sha256 + "\",\"size\":" + size + ",\"name\":\""
                + new String(JsonStringEncoder.getInstance().quoteAsString(name)) + "\"}";
    }

    /**
     * Whether a value, such as that of a checked receipt, is a JSON object with this digest and size.
     *
     * @throws IllegalArgumentException if the value is null, because then nothing can be compared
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

    /** Records the file in a table, with the digest as its key. */
    public Commit record(BlockDbClient client, String table) {
        return record(client, Key.of(table, sha256));
    }

    /**
     * Records the file under a key. If a write-once key has this file under any name, it returns the first commit.
     *
     * @throws RefusedException if the key has another value, or has another name and the caller may not read it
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

    /** Looks for the file in a table, with the digest as its key. */
    public Optional<Revision> check(BlockDbClient client, String table) {
        return check(client, Key.of(table, sha256));
    }

    /**
     * The entry of a key if it records this file, and else nothing. That is the server's word, like
     * {@link BlockDbClient#get}. For a proof, give {@link #matches} the value of a verified or proved read.
     */
    public Optional<Revision> check(BlockDbClient client, Key key) {
        return client.get(key).filter(entry -> matches(entry.value()));
    }
}
