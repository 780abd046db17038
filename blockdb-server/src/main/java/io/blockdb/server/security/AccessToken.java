package io.blockdb.server.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.crypto.factories.DefaultJWSVerifierFactory;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import java.security.Key;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An OpenID Connect provider's access token whose signature and claims have been verified. Its expiry has not been
 * checked.
 *
 * @param subject the provider's id of the account that the token was issued for
 */
record AccessToken(String subject, Instant expiresAt) {
    /** The tolerance for a token's not-before time, in case the provider's clock is ahead of this server's. */
    private static final Duration CLOCK_SKEW = Duration.ofMinutes(1);

    /**
     * Claims that distinguish an access token from an ID token, which has none of them. They are needed because few
     * providers mark access tokens in the header as RFC 9068 specifies.
     */
    private static final List<String> ACCESS_CLAIMS = List.of("scope", "scp", "client_id", "azpacr", "appid", "gty");

    /**
     * Verifies a JSON Web Token's signature and claims. Returns null if none of the keys verifies the signature.
     *
     * @throws UnauthorizedException if the token is invalid for any other reason
     */
    static @Nullable AccessToken verify(String text, JWKSet keys, String issuer, String audience, Instant now) {
        try {
            SignedJWT token = SignedJWT.parse(text);
            if (!isSignedBy(keys, token)) {
                return null;
            }
            JWTClaimsSet claims = token.getJWTClaimsSet();
            require(issuer.equals(claims.getIssuer()), "has another issuer than " + issuer);
            require(isForAccess(token, claims), "is not an access token; an ID token gives no access");
            require(claims.getAudience().contains(audience), "has another audience than " + audience);
            require(claims.getSubject() != null && claims.getExpirationTime() != null, "lacks the claim sub or exp");
            require(claims.getClaim("cnf") == null, "is bound to a key of its client; ask for a bearer token");
            require(
                    claims.getNotBeforeTime() == null
                            || !claims.getNotBeforeTime().toInstant().isAfter(now.plus(CLOCK_SKEW)),
                    "is not valid yet; compare the clocks of the provider and this server");
            return new AccessToken(
                    claims.getSubject(), claims.getExpirationTime().toInstant());
        } catch (ParseException | JOSEException | IllegalArgumentException e) {
            throw new UnauthorizedException("the token is not a signed JSON Web Token");
        }
    }

    /**
     * Parses the claims of an already verified token. They are parsed again instead of cached, because a list of groups
     * can be long.
     */
    static Map<String, Object> claims(String verified) {
        try {
            return SignedJWT.parse(verified).getPayload().toJSONObject();
        } catch (ParseException e) {
            throw new IllegalStateException("a token that was verified does not parse", e);
        }
    }

    private static boolean isSignedBy(JWKSet keys, SignedJWT token) throws JOSEException {
        JWSAlgorithm algorithm = token.getHeader().getAlgorithm();
        require(
                JWSAlgorithm.Family.RSA.contains(algorithm) || JWSAlgorithm.Family.EC.contains(algorithm),
                "must be signed with RSA or ECDSA");
        for (Key key : new JWSVerificationKeySelector<>(algorithm, new ImmutableJWKSet<>(keys))
                .selectJWSKeys(token.getHeader(), null)) {
            if (token.verify(new DefaultJWSVerifierFactory().createJWSVerifier(token.getHeader(), key))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isForAccess(SignedJWT token, JWTClaimsSet claims) {
        String type = token.getHeader().getType() == null
                ? "jwt"
                : token.getHeader().getType().getType();
        return switch (type.toLowerCase(Locale.ROOT)) {
            case "at+jwt", "application/at+jwt" -> true;
            case "jwt" ->
                ACCESS_CLAIMS.stream().anyMatch(claims.getClaims()::containsKey)
                        && claims.getClaim("at_hash") == null
                        && (claims.getClaim("typ") == null || "Bearer".equals(claims.getClaim("typ")));
            default -> false;
        };
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new UnauthorizedException("the token " + problem);
        }
    }
}
