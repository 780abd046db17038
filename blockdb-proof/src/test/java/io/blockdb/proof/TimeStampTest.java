package io.blockdb.proof;

import static io.blockdb.testing.StampAuthority.FOR_STAMPS;
import static io.blockdb.testing.StampAuthority.NEW_KEY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.testing.Sample;
import io.blockdb.testing.StampAuthority;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** OpenSSL answers our requests, and makes the stamps that must be refused. */
@Tag("gate")
class TimeStampTest {
    private static final Checkpoint CHECKPOINT = checkpoint(7);
    private static final byte[] REQUEST = TimeStamp.request(CHECKPOINT, 0x80L);

    @TempDir
    static Path directory;

    private static StampAuthority authority;
    private static List<X509Certificate> roots;
    private static byte[] reply;

    private static Checkpoint checkpoint(long size) {
        Origin origin = new Origin("test", LedgerId.parse("0123456789abcdef0123456789abcdef"));
        return Checkpoint.sign(origin, size, Hash.ZERO, List.of(SigningKey.of(new byte[32])));
    }

    @BeforeAll
    static void stamp() throws Exception {
        authority = new StampAuthority(directory);
        roots = authority.trusting("root");
        reply = authority.reply(REQUEST, "-signer tsa.pem -inkey tsa.key");
    }

    @AfterAll
    static void stop() {
        if (authority != null) {
            authority.close();
        }
    }

    private static void assertRefused(String reason, byte[] response, List<X509Certificate> trusted) {
        Exception refusal =
                assertThrows(Exception.class, () -> TimeStamp.parse(response).verify(CHECKPOINT, trusted));
        assertTrue(String.valueOf(refusal.getMessage()).contains(reason), refusal::toString);
    }

    @Test
    void aStampCoversTheTextOfTheCheckpoint() throws Exception {
        TimeStamp stamp = TimeStamp.parse(reply);
        assertEquals("CN=tsa", stamp.verify(CHECKPOINT, roots));
        assertTrue(Duration.between(stamp.time(), Instant.now()).abs().toMinutes() < 30);
        assertTrue(stamp.answers(0x80L));
        assertFalse(stamp.answers(0x81L));
        assertThrows(ProofException.class, () -> stamp.verify(checkpoint(8), roots));

        Files.write(directory.resolve("good.tsr"), reply);
        Files.write(
                directory.resolve("text"), CHECKPOINT.note().lines().limit(3).toList());
        authority.openssl("ts -verify -data text -in good.tsr -CAfile root.pem");
    }

    @Test
    void olderFormsAndRsaAreUnderstood() throws Exception {
        authority.certify("rsa", "", "-newkey rsa:2048", FOR_STAMPS);
        byte[] old = authority.reply(REQUEST, "-section old -signer rsa.pem -inkey rsa.key");
        List<X509Certificate> itself = authority.trusting("rsa");
        assertEquals("CN=rsa", TimeStamp.parse(old).verify(CHECKPOINT, itself));
        assertEquals(
                "CN=rsa",
                TimeStamp.parse(signed(fresh(), "rsa", " -cades -keyopt rsa_padding_mode:pss"))
                        .verify(CHECKPOINT, itself));
        assertRefused("no valid chain", old, roots);
        assertRefused("no valid chain", reply, itself);
    }

    @Test
    void onlyACertificateForStampsMaySign() throws Exception {
        assertEquals(
                "CN=tsa", TimeStamp.parse(signed(fresh(), "tsa", " -cades")).verify(CHECKPOINT, roots));
        for (String usage : List.of("critical,serverAuth", "timeStamping", "critical,timeStamping,serverAuth")) {
            authority.certify("other", "middle", NEW_KEY, "extendedKeyUsage=" + usage);
            assertRefused("not meant for time stamps", signed(fresh(), "other", " -cades"), roots);
        }
        authority.certify("leaf", "root", NEW_KEY, "basicConstraints=CA:false");
        authority.certify("below", "leaf", NEW_KEY, FOR_STAMPS);
        assertRefused("no valid chain", signed(fresh(), "below", " -cades -certfile leaf.pem"), roots);
        assertRefused("lacks the signed attribute 'signing certificate'", signed(fresh(), "tsa", ""), roots);
        assertRefused("a hash other than", signed(fresh(), "tsa", " -cades -md sha1"), roots);
        assertRefused("does not include the certificate", signed(fresh(), "tsa", " -cades -nocerts"), roots);
    }

    @Test
    void aStampFromBeforeItsCertificateIsRefused() throws Exception {
        String year = "\u0018\u000f" + TimeStamp.parse(reply).time().toString().substring(0, 4);
        byte[] early = new String(content(reply), StandardCharsets.ISO_8859_1)
                .replace(year, "\u0018\u000f2001")
                .getBytes(StandardCharsets.ISO_8859_1);
        assertRefused("was not valid at 2001-", signed(early, "tsa", " -cades"), roots);
    }

    @Test
    void theWholeChainMustBeValidAtTheTimeOfTheStamp() throws Exception {
        authority.certify("lasting", "middle", NEW_KEY, FOR_STAMPS + " -days 2000");
        int year = Integer.parseInt(TimeStamp.parse(reply).time().toString().substring(0, 4));
        byte[] late = new String(content(reply), StandardCharsets.ISO_8859_1)
                .replace("\u0018\u000f" + year, "\u0018\u000f" + (year + 4))
                .getBytes(StandardCharsets.ISO_8859_1);
        assertRefused("no valid chain", signed(late, "lasting", " -cades"), roots);
    }

    @Test
    void onlyTheOptionalFieldsMayBeAdded() throws Exception {
        String signedData = "0110";
        String signer = signedData + "40";
        String stamp = signedData + "2100";
        for (String path : List.of("0", signedData, signedData + "4", signer, signer + "301", signer + "321", stamp)) {
            assertRefused("expected nothing more", extended(reply, path, "0500"), roots);
        }
        assertRefused("critical extension", extended(reply, stamp, "a108300606012a0101ff"), roots);
        assertTrue(TimeStamp.parse(extended(reply, stamp, "a000a105300306012a")).answers(0x80L));
        assertEquals("CN=tsa", TimeStamp.parse(extended(reply, signer, "a100")).verify(CHECKPOINT, roots));

        // Revocation lists stand before the signers. Here they take the place of the certificates.
        byte[] withLists = reply.clone();
        String text = new String(content(reply), StandardCharsets.ISO_8859_1);
        withLists[new String(reply, StandardCharsets.ISO_8859_1).indexOf(text) + text.length()]++;
        assertEquals("CN=tsa", TimeStamp.parse(withLists).verify(CHECKPOINT, authority.trusting("tsa")));
    }

    @Test
    void aStampHasAtMost64KilobytesAndAValidSignature() {
        assertRefused("expected nothing more", Arrays.copyOf(reply, 65_536), roots);
        assertRefused("at most 64 KB", Arrays.copyOf(reply, 65_537), roots);
        byte[] forged = reply.clone();
        forged[forged.length - 1] ^= 1;
        assertRefused("signature is invalid", forged, roots);
    }

    /** Appends bytes inside a nested value. Each digit of the path chooses a value of its level. */
    private static byte[] extended(byte[] values, String path, String hex) throws MalformedException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        BerValue all = BerValue.sequence(BerValue.encode(BerValue.SEQUENCE, values));
        for (int i = 0; all.hasNext(); i++) {
            BerValue each = all.next();
            out.writeBytes(
                    path.startsWith(Integer.toString(i))
                            ? BerValue.encode(each.encoded()[0], extended(each.content(), path.substring(1), hex))
                            : each.encoded());
        }
        out.writeBytes(HexFormat.of().parseHex(path.isEmpty() ? hex : ""));
        return out.toByteArray();
    }

    @Test
    void aRefusalIsNoStamp() throws Exception {
        assertRefused("has refused", authority.reply(new byte[] {1}, "-signer tsa.pem -inkey tsa.key"), roots);
        assertRefused("expected nothing more", Arrays.copyOf(reply, reply.length + 1), roots);
        for (int length = 0; length < reply.length; length++) {
            byte[] cut = Arrays.copyOf(reply, length);
            assertThrows(MalformedException.class, () -> TimeStamp.parse(cut));
        }
    }

    /** Some bytes around the signed parts carry no meaning. A change of any other is refused. */
    @Test
    void noFlippedBitChangesWhatAStampSays() throws Exception {
        TimeStamp original = TimeStamp.parse(reply);
        String all = new String(reply, StandardCharsets.ISO_8859_1);
        int from = all.indexOf(new String(content(reply), StandardCharsets.ISO_8859_1));
        int to = from + content(reply).length;
        for (long place : Sample.places(0, reply.length - 1, 10)) {
            byte[] changed = reply.clone();
            changed[(int) place] ^= (byte) (1 << (place % 8));
            TimeStamp stamp;
            try {
                stamp = TimeStamp.parse(changed);
                assertEquals("CN=tsa", stamp.verify(CHECKPOINT, roots));
            } catch (MalformedException | ProofException refused) {
                continue;
            }
            assertEquals(original.time(), stamp.time());
            assertTrue(place < from || (place >= to && place < reply.length - 64), "accepted byte " + place);
        }
    }

    /** The content of a stamp that is younger than every certificate so far. */
    private static byte[] fresh() throws Exception {
        return content(authority.reply(REQUEST, "-signer tsa.pem -inkey tsa.key"));
    }

    private static byte[] content(byte[] reply) throws MalformedException {
        BerValue response = BerValue.sequence(reply);
        response.next();
        BerValue token = response.next();
        token.next();
        BerValue data = token.next().next();
        data.next();
        data.next();
        BerValue wrapped = data.next();
        wrapped.next();
        return wrapped.next().next().content();
    }

    /** A response whose token {@code openssl cms} has signed, which does not check what {@code openssl ts} does. */
    private static byte[] signed(byte[] content, String signer, String arguments) throws Exception {
        Files.write(directory.resolve("content"), content);
        authority.openssl("cms -sign -binary -nodetach -in content -outform DER -out token -econtent_type "
                + "1.2.840.113549.1.9.16.1.4 -signer " + signer + ".pem -inkey " + signer + ".key"
                + (arguments.contains("-certfile") ? "" : " -certfile middle.pem") + arguments);
        byte[] token = Files.readAllBytes(directory.resolve("token"));
        byte[] granted = {0x30, 3, 2, 1, 0};
        return ByteBuffer.allocate(4 + granted.length + token.length)
                .putShort((short) 0x3082)
                .putShort((short) (granted.length + token.length))
                .put(granted)
                .put(token)
                .array();
    }
}
