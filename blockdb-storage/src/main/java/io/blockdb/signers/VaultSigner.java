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
 * A key of Vault's transit engine. Each of its versions is a public key. A request for a signature names the version,
 * so a rotation inside Vault changes nothing until the ledger has the new key.
 *
 * <p>Threading: any thread.
 */
final class VaultSigner implements KeyHolder {
    private static final Pattern PATH = Pattern.compile("(/v1/.+)/keys/([^/]+)");
    private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.[0-9]{1,3}){3}|\\[::1]");
    private static final Pattern PUBLIC_KEY = Pattern.compile("/data/keys/([0-9]{1,9})/public_key");
    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,9}");

    private final URI key;
    private final URI sign;
    private final VaultHttpClient calls;

    /** The public keys by version, as Vault last listed them. */
    private volatile SortedMap<Integer, byte[]> versions = new TreeMap<>();

    private VaultSigner(URI key, URI sign, VaultHttpClient calls) {
        this.key = key;
        this.sign = sign;
        this.calls = calls;
    }

    /** Null unless this is the URL of a transit key, and the token would not cross a network in the clear. */
    static @Nullable VaultSigner at(String url, VaultHttpClient calls) {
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
                ? new VaultSigner(key, key.resolve(path.group(1) + "/sign/" + path.group(2)), calls)
                : null;
    }

    @Override
    public List<byte[]> publicKeys() throws IOException {
        Map<String, String> answer = calls.call(key, null);
        if (!"ed25519".equals(answer.get("/data/type")) || "true".equals(answer.get("/data/derived"))) {
            throw new IOException("this is no plain Ed25519 key; create one with type=ed25519 and without derived");
        }
        String oldest = answer.getOrDefault("/data/min_encryption_version", "0");
        int first = NUMBER.matcher(oldest).matches() ? Integer.parseInt(oldest) : 0;
        SortedMap<Integer, byte[]> found = new TreeMap<>();
        for (Map.Entry<String, String> field : answer.entrySet()) {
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
        String signature = calls.call(sign, request).getOrDefault("/data/signature", "");
        String head = "vault:v" + version + ":";
        if (!signature.startsWith(head)) {
            throw new IOException("Vault's answer has no signature by version " + version + " of the key");
        }
        return decoded(signature.substring(head.length()), "a signature");
    }

    /** 0 if there is none. */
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
