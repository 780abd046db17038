package io.blockdb.server.config;

import static io.blockdb.settings.SettingTypes.ANY_TEXT;
import static io.blockdb.settings.SettingTypes.orNone;
import static io.blockdb.settings.SettingTypes.text;

import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Optional;
import java.util.regex.Pattern;

/** The settings in the {@code [auth.oidc]} section: single sign-on with OpenID Connect. */
public final class OidcSettings {
    private static final Pattern LOOPBACK = Pattern.compile("localhost|\\[::1]|127(\\.\\d{1,3}){3}");

    static final SettingTable TABLE =
            new SettingTable("auth.oidc", "Single sign-on with OpenID Connect. See docs/operate/sign-on.md.");

    public static final Setting<Optional<String>> ISSUER = TABLE.declare(
                    "issuer",
                    orNone(text("an address with https://, or with http:// on loopback", OidcSettings::isSecure)),
                    "")
            .help(
                    "Identity provider URL, exactly matching the iss claim of its tokens. \"\" disables single",
                    "sign-on.");
    public static final Setting<String> AUDIENCE =
            TABLE.declare("audience", ANY_TEXT, "").help("Required aud claim in access tokens for this database.");
    public static final Setting<String> CLIENT_ID = TABLE.declare("client_id", ANY_TEXT, "")
            .help("The console's public client ID at the provider. \"\" disables single sign-on in the console.");
    public static final Setting<String> LOGIN_PARAMETERS = TABLE.declare("login_parameters", ANY_TEXT, "scope=openid")
            .help("Query string that the console sends to the provider to obtain a token for the audience.");

    private OidcSettings() {}

    /** Returns whether a URL uses HTTPS, or HTTP to a loopback host, and contains no user information. */
    public static boolean isSecure(String address) {
        try {
            URI uri = new URI(address);
            String host = uri.getHost();
            return host != null
                    && uri.getUserInfo() == null
                    && ("https".equals(uri.getScheme())
                            || ("http".equals(uri.getScheme())
                                    && LOOPBACK.matcher(host).matches()));
        } catch (URISyntaxException e) {
            return false;
        }
    }
}
