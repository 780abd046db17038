package io.blockdb.cli.audit;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchorBucket;
import io.blockdb.anchors.AnchorFiles;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.bucket.Buckets;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.io.Environment;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.NoteSigner;
import io.blockdb.proof.SignedNote;
import io.blockdb.proof.TimeStamp;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Directories;
import io.blockdb.testing.FakeS3;
import io.blockdb.testing.S3Server;
import io.blockdb.testing.StampAuthority;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A database, its anchors and its auditor. The test is the operator: it sets the clock, and sends each checkpoint. */
final class AuditScene implements AutoCloseable {
    static final NoteSigner WITNESS = witness("w.example", 1);

    final FakeS3 s3 = new FakeS3();
    final String bucketName = s3.newBucket(true);
    final String bucket = s3.url(bucketName, "db");
    final Path root;
    final CliHarness cli;
    String key;

    private StampAuthority authority;
    private int names;

    AuditScene(Path root) throws IOException {
        this.root = Files.createDirectories(root);
        this.cli = new CliHarness(root.resolve("db"));
        S3Server.VARIABLES.forEach(cli::set);
    }

    static NoteSigner witness(String name, int seed) {
        byte[] bytes = new byte[NoteSigner.SEED_LENGTH];
        bytes[0] = (byte) seed;
        return NoteSigner.ofWitness(name, bytes);
    }

    /** Gives the command line a home directory, in which it remembers. */
    void remember() {
        cli.set("HOME", root.toString());
    }

    /** Opens the database with a clock that is ahead, or behind if the offset is negative. */
    BlockDb open(Duration offset) throws IOException {
        Environment real = Environment.system();
        Environment wrong = new Environment(
                real.fileSystem(), () -> real.clock().micros() + offset.toMillis() * 1000, real.randomness());
        return BlockDb.open(cli.directory(), Options.defaults().withEnvironment(wrong));
    }

    Checkpoint write(String value) throws IOException {
        return write(value, Duration.ZERO);
    }

    /** Writes a block with a value under its own name. */
    Checkpoint write(String value, Duration offset) throws IOException {
        try (BlockDb db = open(offset)) {
            db.put(value.getBytes(UTF_8), value.getBytes(UTF_8));
            key = key != null ? key : db.keys().get(0).key().toString();
            return db.checkpoint();
        }
    }

    /** A copy of the directory as it is now. */
    Path copy() throws IOException {
        Path copy = root.resolve("copy" + names++);
        Directories.copy(cli.directory(), copy);
        return copy;
    }

    void goBackTo(Path copy) throws IOException {
        Directories.delete(cli.directory());
        Directories.copy(copy, cli.directory());
    }

    Checkpoint upload(Checkpoint checkpoint) throws IOException {
        return upload(checkpoint, Duration.ofDays(365));
    }

    Checkpoint upload(Checkpoint checkpoint, Duration lock) throws IOException {
        new AnchorBucket(Buckets.open(bucket, S3Server.VARIABLES))
                .put(checkpoint, Instant.now().plus(lock));
        return checkpoint;
    }

    /** The key in the bucket of an object beside a checkpoint. */
    String beside(Checkpoint checkpoint, String name) {
        return "db/" + checkpoint.origin().ledgerId() + "/" + name;
    }

    /** Has a checkpoint stamped by an authority whose clock is ahead by less than two days, and keeps the stamp. */
    void stamp(Checkpoint checkpoint, Duration offset) throws Exception {
        Path directory = Path.of(stampRoot()).getParent();
        Instant time = Instant.now().plus(offset);
        String written = DateTimeFormatter.ofPattern("uuuuMMddHHmmss'Z'").format(time.atOffset(ZoneOffset.UTC));
        // A TSTInfo: version, policy, the imprint of the request, serial number and time.
        ByteBuffer info = ByteBuffer.allocate(81)
                .put(HexFormat.of().parseHex("304f02010106032a0304"))
                .put(TimeStamp.request(checkpoint, 1), 5, 51)
                .put(HexFormat.of().parseHex("020107180f"))
                .put(written.getBytes(US_ASCII));
        Files.write(directory.resolve("info"), info.array());
        authority.openssl("cms -sign -binary -nodetach -cades -in info -outform DER -out token -signer tsa.pem"
                + " -inkey tsa.key -certfile middle.pem -econtent_type 1.2.840.113549.1.9.16.1.4");
        byte[] token = Files.readAllBytes(directory.resolve("token"));
        ByteBuffer granted = ByteBuffer.allocate(token.length + 9)
                .put(HexFormat.of().parseHex("30803003020100"))
                .put(token);
        keep(checkpoint, AnchorAcceptance.Kind.STAMP, time, granted.array());
    }

    String stampRoot() throws Exception {
        authority = authority != null ? authority : new StampAuthority(root.resolve("authority"));
        return authority.root().toString();
    }

    /** The note with the signature of a witness, as the witness serves it. */
    static String cosigned(Checkpoint checkpoint, NoteSigner witness) {
        SignedNote note = checkpoint.signedNote();
        return note.with(List.of(witness.cosign(note, Instant.now().getEpochSecond())))
                .toString();
    }

    /** Has {@link #WITNESS} cosign a checkpoint, and keeps the signature in the directory. */
    void cosign(Checkpoint checkpoint) throws IOException {
        SignedNote.Line line =
                WITNESS.cosign(checkpoint.signedNote(), Instant.now().getEpochSecond());
        keep(
                checkpoint,
                AnchorAcceptance.Kind.WITNESS,
                Instant.now(),
                line.toString().getBytes(UTF_8));
    }

    private void keep(Checkpoint checkpoint, AnchorAcceptance.Kind kind, Instant time, byte[] evidence)
            throws IOException {
        AnchorAcceptance acceptance = new AnchorAcceptance(
                kind,
                kind.toString(),
                "0".repeat(16),
                time.toEpochMilli() * 1000,
                Base64.getEncoder().encodeToString(evidence));
        AnchorFiles.of(cli.directory(), checkpoint.origin().ledgerId())
                .add(new AnchoredCheckpoint(checkpoint, List.of(acceptance)));
    }

    String file(Object text) throws IOException {
        return Files.writeString(root.resolve("file" + names++), text.toString())
                .toString();
    }

    /** Serves the directory, with further settings and their values. */
    Server serve(String... more) throws IOException {
        Map<String, String> settings = new HashMap<>(Map.of(
                "server.port", "0",
                "server.shutdown_timeout", "0s",
                "database.data_dir", cli.directory().toString()));
        for (int i = 0; i < more.length; i += 2) {
            settings.put(more[i], more[i + 1]);
        }
        return Server.start(ServerConfig.of(settings));
    }

    static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    Result audit(String... options) {
        return cli.run(Stream.concat(Stream.of("audit", "--key", key), Stream.of(options))
                .toArray(String[]::new));
    }

    Result auditBucket(String... options) {
        return audit(
                Stream.concat(Stream.of("--bucket", bucket), Stream.of(options)).toArray(String[]::new));
    }

    @Override
    public void close() {
        s3.close();
        if (authority != null) {
            authority.close();
        }
    }
}
