package io.blockdb.server.security;

import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.blockdb.server.config.OidcSettings;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URL;
import java.text.ParseException;
import java.util.Map;

/**
 * The endpoints and signing keys from an OpenID Connect provider's discovery document.
 *
 * @param authorizationEndpoint the URL at which a browser logs in; empty if the provider serves only programs
 * @param tokenEndpoint the URL from which a browser gets its token; empty if the provider publishes none
 * @param keys the public keys that verify the provider's tokens
 */
public record OidcProvider(String authorizationEndpoint, String tokenEndpoint, JWKSet keys) {
    private static final int TIMEOUT_MILLIS = 10_000;
    private static final int BYTES_MAX = 1 << 20;

    /** Downloads an issuer's discovery document and public keys. */
    static OidcProvider fetch(String issuer) throws IOException {
        String discovery = issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration";
        try {
            Map<String, Object> document = read(discovery);
            if (!issuer.equals(document.get("issuer"))) {
                throw new IOException("auth.oidc.issuer is '" + issuer + "', but the provider calls itself '"
                        + document.get("issuer") + "': the two must be equal");
            }
            String keysAddress = address(document, "jwks_uri");
            JWKSet keys = keysAddress.isEmpty()
                    ? new JWKSet()
                    : JWKSet.parse(read(keysAddress)).toPublicJWKSet();
            if (keys.isEmpty()) {
                throw new IOException(discovery + " leads to no public key");
            }
            return new OidcProvider(
                    address(document, "authorization_endpoint"), address(document, "token_endpoint"), keys);
        } catch (ParseException e) {
            throw new IOException(issuer + " does not answer as OpenID Connect demands: " + e.getMessage(), e);
        }
    }

    private static String address(Map<String, Object> document, String name) throws IOException, ParseException {
        String address = JSONObjectUtils.getString(document, name);
        if (address != null && !OidcSettings.isSecure(address)) {
            throw new IOException("the provider's " + name + " must use https://, but is " + address);
        }
        return address == null ? "" : address;
    }

    private static Map<String, Object> read(String address) throws IOException, ParseException {
        DefaultResourceRetriever retriever = new DefaultResourceRetriever(TIMEOUT_MILLIS, TIMEOUT_MILLIS, BYTES_MAX) {
            // Disables redirects, which could lead to a URL that was not validated.
            @Override
            protected HttpURLConnection openHTTPConnection(URL url) throws IOException {
                HttpURLConnection connection = super.openHTTPConnection(url);
                connection.setInstanceFollowRedirects(false);
                return connection;
            }
        };
        try {
            return JSONObjectUtils.parse(
                    retriever.retrieveResource(URI.create(address).toURL()).getContent());
        } catch (IOException e) {
            throw new IOException(address + " cannot be read: " + e, e);
        }
    }
}
