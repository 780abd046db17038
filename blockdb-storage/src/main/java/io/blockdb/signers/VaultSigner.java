package io.blockdb.signers;

import io.blockdb.proof.KeyHolder;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A signer that uses an Ed25519 key in Vault's transit engine. Each version of the Vault key is a separate public key.
 * Signing requests name the version explicitly, so rotating the key in Vault has no effect until the ledger adopts the
 * new version.
 *
 * <p>Threading: thread-safe.
 */
final class VaultSigner implements KeyHolder {
    private static final Pattern PATH = Pattern.compile("(/v1/.+)/keys/([^/]+)");
    private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.[0-9]{1,3}){3}|\\[::1]");
    private static final Pattern PUBLIC_KEY = Pattern.compile("/data/keys/([0-9]{1,9})/public_key");
    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,9}");

    private final URI key;
    private final URI sign;
    private final VaultHttpClient client;

    /** The public keys by version number, cached from Vault's last listing. */
    private volatile SortedMap<Integer, byte[]> versions = new TreeMap<>();

    private VaultSigner(URI key, URI sign, VaultHttpClient client) {
        this.key = key;
        this.sign = sign;
        this.client = client;
    }

    /**
     * Creates a signer for the URL of a transit key. Returns null if the URL has another form, or would send the token
     * unencrypted to a host other than loopback.
     */
    static @Nullable VaultSigner at(String url, VaultHttpClient client) {
        URI key;
        try {
            key = new URI(url);
        } catch (URISyntaxException e) {
            return null;
        }
        if (key.getHost() == null
                || key.getPort() > 65_535
                || key.getRawUserInfo() != null
                || key.getRawQuery() != null
                || key.getRawFragment() != null) {
            return null;
        }
        boolean safe = "https".equals(key.getScheme())
                || ("http".equals(key.getScheme())
                        && LOOPBACK.matcher(key.getHost()).matches());
        Matcher path = PATH.matcher(key.getRawPath());
        return safe && path.matches()
                ? new VaultSigner(key, key.resolve(path.group(1) + "/sign/" + path.group(2)), client)
                : null;
    }

    @Override
    public List<byte[]> publicKeys() throws IOException {
        Map<String, String> response = client.call(key, null);
        if (!"ed25519".equals(response.get("/data/type")) || "true".equals(response.get("/data/derived"))) {
            throw new IOException("this is no plain Ed25519 key; create one with type=ed25519 and without derived");
        }
        String oldest = response.getOrDefault("/data/min_encryption_version", "0");
        int first = NUMBER.matcher(oldest).matches() ? Integer.parseInt(oldest) : 0;
        SortedMap<Integer, byte[]> found = new TreeMap<>();
        for (Map.Entry<String, String> field : response.entrySet()) {
            Matcher version = PUBLIC_KEY.matcher(field.getKey());
            if (version.matches() && Integer.parseInt(version.group(1)) >= first) {
                found.put(Integer.parseInt(version.group(1)), decoded(field.getValue(), "a public key"));
            }
        }
        if (found.isEmpty()) {
            throw new IOException("Vault lists no version of this key that may sign");
        }
        versions = found;
        List<byte[]> keys = new ArrayList<>();
        found.values().forEach(each -> keys.add(each.clone()));
        return keys;
    }

    @Override
    public byte[] sign(byte[] publicKey, byte[] message) throws IOException {
        int version = versionOf(publicKey);
        if (version == 0) {
            List<byte[]> unused = publicKeys();
            version = versionOf(publicKey);
        }
        if (version == 0) {
            throw new IOException("no version of the key in Vault has the public key of the ledger any more");
        }
        String request =
                "{\"input\":\"" + Base64.getEncoder().encodeToString(message) + "\",\"key_version\":" + version + "}";
        String signature = client.call(sign, request).getOrDefault("/data/signature", "");
        String prefix = "vault:v" + version + ":";
        if (!signature.startsWith(prefix)) {
            throw new IOException("Vault's answer has no signature by version " + version + " of the key");
        }
        return decoded(signature.substring(prefix.length()), "a signature");
    }

    /** Returns the Vault version number of a public key according to the cached listing, or 0 if it is not listed. */
    private int versionOf(byte[] publicKey) {
        return versions.entrySet().stream()
                .filter(version -> Arrays.equals(version.getValue(), publicKey))
                .mapToInt(Map.Entry::getKey)
                .findFirst()
                .orElse(0);
    }

    private static byte[] decoded(String base64, String what) throws IOException {
        try {
            return Base64.getDecoder().decode(base64);
        } catch (IllegalArgumentException e) {
            throw new IOException("Vault sent " + what + " that is not base64", e);
        }
    }

    @Override
    public String toString() {
        return "vault:" + key;
    }
}
