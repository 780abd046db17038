package io.blockdb.db.signing;

import static io.blockdb.testing.StampAuthority.FOR_STAMPS;
import static io.blockdb.testing.StampAuthority.NEW_KEY;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blockdb.testing.StampAuthority;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Time stamps in the forms that authorities send, and forgeries of them. OpenSSL makes the keys and signatures. */
final class StampForms {
    private static final String SHA_256 = "608648016503040201";
    private static final String TST_INFO = "2a864886f70d0109100104";
    private static final String QC_STATEMENTS = "2b06010505070103";
    private static final String RSA = "2a864886f70d010101";

    private final StampAuthority authority;
    private final Path directory;
    private final byte[] imprint;

    /** How one stamp differs from the usual one. */
    private static final class Form {
        String signer = "tsa";
        String hash = "SHA-256";
        String hashId = SHA_256;
        byte[] algorithm = der(0x30, oid("2a8648ce3d040302"));
        String signing = "-digest sha256";
        String certificateHash = "SHA-256";
        byte[] certificateHashId = {};
        boolean firstVersion;
        Instant time = Instant.now().plusSeconds(60);
        String fraction = "";
        byte[] afterTime = {};
        byte[] moreCertificates = {};
        boolean open;
        boolean signsReversed;
        boolean sendsReversed;
        UnaryOperator<byte[]> afterSigning = content -> content;

        void rsa() {
            signer = "rsa";
            algorithm = der(0x30, oid(RSA), der(5));
        }

        void extension(String id, int critical) {
            afterTime = der(0xa1, der(0x30, oid(id), der(1, new byte[] {(byte) critical}), der(4, der(0x30))));
        }
    }

    StampForms(StampAuthority authority, byte[] request) throws Exception {
        this.authority = authority;
        this.directory = authority.root().resolveSibling("");
        // The version comes before it, and the nonce after it.
        this.imprint = Arrays.copyOfRange(request, 5, 7 + request[6]);
        authority.certify("rsa", "middle", "-newkey rsa:1024", FOR_STAMPS);
    }

    Map<String, byte[]> honest() throws Exception {
        Map<String, byte[]> all = new LinkedHashMap<>();
        all.put("usual", stamp(form -> {}));
        all.put("indefinite lengths and pieces", stamp(form -> form.open = true));
        all.put("nanoseconds and zeros", stamp(form -> form.fraction = ".12345678900"));
        all.put(
                "accuracy, ordering, nonce and name",
                stamp(form -> form.afterTime = join(
                        der(0x30, der(0x80, hex("01f4"))),
                        der(1, hex("00")),
                        der(2, hex("0080")),
                        der(0xa0, der(0x82, "tsa.example".getBytes(US_ASCII))))));
        all.put("extension that says not critical", stamp(form -> form.extension("2a0304", 0)));
        all.put("critical statement of a qualified authority", stamp(form -> form.extension(QC_STATEMENTS, 0xff)));
        all.put("attributes signed out of order", stamp(form -> {
            form.signsReversed = true;
            form.sendsReversed = true;
        }));
        all.put("attributes sent out of order", stamp(form -> form.sendsReversed = true));
        all.put("first version of the certificate id", stamp(form -> {
            form.firstVersion = true;
            form.certificateHash = "SHA-1";
        }));
        all.put("certificate id with SHA-1", stamp(form -> {
            form.certificateHash = "SHA-1";
            form.certificateHashId = der(0x30, oid("2b0e03021a"));
        }));
        all.put("certificate id with SHA-512", stamp(form -> {
            form.certificateHash = "SHA-512";
            form.certificateHashId = der(0x30, oid("608648016503040203"));
        }));
        byte[] others = join(certificate("root"), certificate("stranger"), der(0xa1, der(0x30)), certificate("tsa"));
        all.put("more certificates", stamp(form -> form.moreCertificates = others));
        all.put("unreadable certificate", stamp(form -> form.moreCertificates = der(0x30, der(5))));
        addAlgorithms(all);
        all.put("only nonRepudiation", certified("keyUsage=critical,nonRepudiation"));
        all.put("only digitalSignature", certified("keyUsage=critical,digitalSignature"));
        byte[] notice = der(0x30, oid("2b06010505070201"), der(0x16, "urn:cps".getBytes(US_ASCII)));
        byte[] policies = der(0x30, der(0x30, oid("2a0304"), der(0x30, notice)));
        all.put(
                "critical policy with a qualifier",
                certified("2.5.29.32=critical,DER:" + HexFormat.of().formatHex(policies)));
        all.put("qualified certificate", certified("1.3.6.1.5.5.7.1.3=critical,DER:3000"));
        return all;
    }

    private void addAlgorithms(Map<String, byte[]> all) throws Exception {
        all.put("RSA", stamp(Form::rsa));
        all.put("RSA named in place of its hash", stamp(form -> {
            form.rsa();
            form.hashId = "2a864886f70d01010b";
        }));
        all.put("RSA-PSS", stamp(form -> {
            form.rsa();
            byte[] hash = der(0x30, oid(SHA_256), der(5));
            byte[] mask = der(0x30, oid("2a864886f70d010108"), hash);
            form.algorithm = der(
                    0x30,
                    oid("2a864886f70d01010a"),
                    der(0x30, der(0xa0, hash), der(0xa1, mask), der(0xa2, der(2, hex("20")))));
            form.signing += " -pkeyopt rsa_padding_mode:pss -pkeyopt rsa_pss_saltlen:32";
        }));
        List<String> sizes = List.of("256", "384", "512");
        for (int i = 0; i < sizes.size(); i++) {
            String size = sizes.get(i);
            String id = "6086480165030402%02x".formatted(0x08 + i);
            for (int first : List.of(0x0a, 0x0e)) {
                byte[] algorithm = der(0x30, oid("6086480165030403%02x".formatted(first + i)));
                String signer = first == 0x0a ? "tsa" : "rsa";
                all.put("SHA3-" + size + " by " + signer, stamp(form -> {
                    form.signer = signer;
                    form.hash = "SHA3-" + size;
                    form.hashId = id;
                    form.algorithm = algorithm;
                    form.signing = "-digest sha3-" + size;
                }));
            }
        }
        authority.certify("edwards", "middle", "-newkey ed25519", FOR_STAMPS);
        all.put("Ed25519", stamp(form -> {
            form.signer = "edwards";
            form.hash = "SHA-512";
            form.hashId = "608648016503040203";
            form.algorithm = der(0x30, oid("2b6570"));
            form.signing = "";
        }));
    }

    Map<String, byte[]> forged() throws Exception {
        Map<String, byte[]> all = new LinkedHashMap<>();
        all.put("unknown critical extension", stamp(form -> form.extension("2a0304", 0xff)));
        all.put("critical written as 1", stamp(form -> form.extension("2a0304", 1)));
        all.put("key for encryption", certified("keyUsage=critical,keyAgreement"));
        all.put("certificate with an unknown critical extension", certified("1.2.3.4=critical,DER:3000"));
        all.put("before the certificate", stamp(form -> form.time = form.time.minusSeconds(86_400)));
        all.put("after the certificate", stamp(form -> form.time = form.time.plusSeconds(10 * 86_400)));
        all.put("signed by the issuer", stamp(form -> form.signer = "middle"));
        all.put("another second in a piece", stamp(form -> {
            form.open = true;
            form.afterSigning = content -> {
                content[content.length - 2] ^= 1;
                return content;
            };
        }));
        authority.certify("foreign", "stranger", NEW_KEY, FOR_STAMPS);
        byte[] stranger = certificate("stranger");
        all.put("brings its own root", stamp(form -> {
            form.signer = "foreign";
            form.moreCertificates = stranger;
        }));
        byte[] open = stamp(form -> form.open = true);
        all.put("open end", Arrays.copyOf(open, open.length - 2));
        all.put("nested without end", hex("3080".repeat(2000)));
        return all;
    }

    private byte[] certified(String extension) throws Exception {
        authority.certify("special", "middle", NEW_KEY, FOR_STAMPS + " -addext " + extension);
        return stamp(form -> form.signer = "special");
    }

    private byte[] stamp(Consumer<Form> change) throws Exception {
        Form form = new Form();
        change.accept(form);
        String time = DateTimeFormatter.ofPattern("uuuuMMddHHmmss").format(form.time.atOffset(ZoneOffset.UTC));
        byte[] info = der(
                0x30,
                der(2, hex("01")),
                oid("2a0304"),
                imprint,
                der(2, hex("07")),
                der(0x18, (time + form.fraction + "Z").getBytes(US_ASCII)),
                form.afterTime);
        byte[] signer = signerInfo(form, info);
        byte[] sent = form.afterSigning.apply(info);
        byte[] content = form.open
                ? wrap(form, 0x24, der(4, Arrays.copyOf(sent, 9)), der(4, Arrays.copyOfRange(sent, 9, sent.length)))
                : der(4, sent);
        byte[] data = wrap(
                form,
                0x30,
                der(2, hex("03")),
                der(0x31, der(0x30, oid(form.hashId))),
                wrap(form, 0x30, oid(TST_INFO), wrap(form, 0xa0, content)),
                wrap(form, 0xa0, form.moreCertificates, certificate("middle"), certificate(form.signer)),
                wrap(form, 0x31, signer));
        // The status has the long form of a short length.
        byte[] granted = form.open ? hex("308400000003020100") : der(0x30, der(2, hex("00")));
        return wrap(form, 0x30, granted, wrap(form, 0x30, oid("2a864886f70d010702"), wrap(form, 0xa0, data)));
    }

    private byte[] signerInfo(Form form, byte[] info) throws Exception {
        byte[] id = der(0x30, form.certificateHashId, der(4, digest(form.certificateHash, certificate(form.signer))));
        List<byte[]> attributes = new ArrayList<>(List.of(
                der(0x30, oid("2a864886f70d010903"), der(0x31, oid(TST_INFO))),
                der(0x30, oid("2a864886f70d010904"), der(0x31, der(4, digest(form.hash, info)))),
                der(
                        0x30,
                        oid(form.firstVersion ? "2a864886f70d010910020c" : "2a864886f70d010910022f"),
                        der(0x31, der(0x30, der(0x30, id))))));
        attributes.sort(Arrays::compareUnsigned);
        byte[] sorted = join(attributes.toArray(byte[][]::new));
        Collections.reverse(attributes);
        byte[] reversed = join(attributes.toArray(byte[][]::new));
        Files.write(directory.resolve("attributes"), der(0x31, form.signsReversed ? reversed : sorted));
        authority.openssl(
                ("pkeyutl -sign -rawin -in attributes -out signature -inkey " + form.signer + ".key " + form.signing)
                        .strip());
        var certificate = authority.trusting(form.signer).get(0);
        return der(
                0x30,
                der(2, hex("01")),
                der(
                        0x30,
                        certificate.getIssuerX500Principal().getEncoded(),
                        der(2, certificate.getSerialNumber().toByteArray())),
                der(0x30, oid(form.hashId)),
                der(0xa0, form.sendsReversed ? reversed : sorted),
                form.algorithm,
                der(4, Files.readAllBytes(directory.resolve("signature"))));
    }

    private byte[] certificate(String name) throws Exception {
        return authority.trusting(name).get(0).getEncoded();
    }

    private static byte[] digest(String algorithm, byte[] content) throws Exception {
        return MessageDigest.getInstance(algorithm).digest(content);
    }

    private static byte[] wrap(Form form, int tag, byte[]... parts) {
        return form.open ? join(new byte[] {(byte) tag, (byte) 0x80}, join(parts), new byte[2]) : der(tag, parts);
    }

    private static byte[] der(int tag, byte[]... parts) {
        byte[] content = join(parts);
        ByteBuffer head = ByteBuffer.allocate(4).put((byte) tag);
        if (content.length < 0x80) {
            head.put((byte) content.length);
        } else if (content.length < 0x100) {
            head.put((byte) 0x81).put((byte) content.length);
        } else {
            head.put((byte) 0x82).putShort((short) content.length);
        }
        return join(Arrays.copyOf(head.array(), head.position()), content);
    }

    private static byte[] oid(String content) {
        return der(6, hex(content));
    }

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }

    private static byte[] join(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        Arrays.stream(parts).forEach(all::writeBytes);
        return all.toByteArray();
    }
}
