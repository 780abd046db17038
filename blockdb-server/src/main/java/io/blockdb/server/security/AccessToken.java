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
 * An access token of a provider, whose signature and claims were checked. It may have expired.
 *
 * @param subject the account that it was issued for
 */
record AccessToken(String subject, Instant expiresAt) {
    /** How far the provider's clock may be ahead. */
    private static final Duration CLOCK_SKEW = Duration.ofMinutes(1);

    /** Few providers mark an access token in its header (RFC 9068). Their ID tokens have none of these claims. */
    private static final List<String> ACCESS_CLAIMS = List.of("scope", "scp", "client_id", "azpacr", "appid", "gty");

    /**
     * Checks a JSON Web Token. Returns null if none of the keys has signed it.
     *
     * @throws UnauthorizedException if anything else is wrong with it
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

    /** The claims of a token that was verified. They are not kept, because a list of groups can be long. */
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

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new UnauthorizedException("the token " + otherwise);
        }
    }
}
