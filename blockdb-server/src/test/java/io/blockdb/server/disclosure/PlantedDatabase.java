package io.blockdb.server.disclosure;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.NoteSigner;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.SignedNote;
import io.blockdb.server.disclosure.Faces.Reply;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A running database with a marker in each {@link Secret}, and a token for each {@link User}. */
final class PlantedDatabase {
    private static final Pattern VARIABLE = Pattern.compile("\\$(\\w+)");
    private static final Pattern HASH = Pattern.compile("\"(?:hash|salt)\":\"([^\"]+)");
    private static final String WITNESSED = "example.com/log";

    final Markers markers = new Markers();

    private final Path root;
    private final Map<User, String> tokens = new EnumMap<>(User.class);
    private final Map<String, String> variables = new HashMap<>();

    /** The variables of one entry for each table and set of secrets. */
    private final Map<String, Map<String, String>> entries = new LinkedHashMap<>();

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final AtomicInteger names = new AtomicInteger();
    private Faces faces;

    PlantedDatabase(Path root) {
        this.root = root;
        Stream.of(Secret.values()).forEach(secret -> variables.put(secret.name(), secret.marker()));
        variables.put("record", "{\\'n\\':1,\\'text\\':\\'" + Secret.VALUE.marker() + "\\'}");
    }

    /** Starts the servers and plants the markers. With more than three members, requests go to one that lacks a shard. */
    void start(int shards, int members, Map<String, String> more) throws Exception {
        Path directory = root.resolve("node0");
        String author = addPrincipals(directory);
        Map<String, String> settings = settings();
        settings.putAll(more);
        List<Integer> redisPorts = new ArrayList<>(List.of(addOwnSettings(settings, 0)));
        ShardedServers cluster = shards == 1 ? null : open(new ShardedServers(root, shards, settings));
        RunningServer first = cluster == null ? open(new RunningServer(directory, settings)) : cluster.member(0);
        faces = open(new Faces(first.port(), redisPorts.get(0)));
        variables.put("port", Integer.toString(first.port()));
        plant(author, shards);
        for (int shard = 0; shard < shards; shard++) {
            survey(shard == 0 ? directory : directory.resolve("shards/" + shard));
        }
        assertEquals(
                shards > 1, entries.keySet().stream().anyMatch(kind -> kind.contains("PART")), "entries in _parts");
        if (members > 1) {
            while (redisPorts.size() < members) {
                redisPorts.add(addOwnSettings(settings, redisPorts.size()));
                cluster.growTo(redisPorts.size(), "Authorization: Bearer " + token(User.ADMIN));
            }
            int asked = IntStream.range(0, members)
                    .filter(member -> !cluster.holds(member, 1))
                    .findFirst()
                    .orElseThrow();
            faces = open(new Faces(cluster.member(asked).port(), redisPorts.get(asked)));
        }
        addPrivateKeys();
        open(faces.connect(token(User.ADMIN)))
                .say("get " + Secret.LOGGED_READ.marker(), "subscribe " + Secret.MESSAGE.marker());
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.push(resource);
        return resource;
    }

    /** Returns the token of the author of the markers, who is none of the users. */
    private String addPrincipals(Path directory) throws IOException {
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            for (User user : EnumSet.complementOf(EnumSet.of(User.ANONYMOUS))) {
                String id = db.principals().add(user.name(), user.grants, "").id();
                tokens.put(
                        user, db.principals().createToken(id, "", 0, "").text().reveal());
            }
            String id = db.principals()
                    .add(Secret.AUTHOR_NAME.marker(), User.ADMIN.grants, "")
                    .id();
            String token = db.principals()
                    .createToken(id, Secret.TOKEN_LABEL.marker(), 0, "")
                    .text()
                    .reveal();
            variables.put("author", id);
            Stream.concat(Stream.of(token), tokens.values().stream())
                    .forEach(each -> markers.add(
                            Secret.TOKEN, each.substring(each.length() - 43).getBytes(UTF_8)));
            return token;
        }
    }

    private Map<String, String> settings() throws Exception {
        NoteSigner log = NoteSigner.ofSubmissions(WITNESSED, "the secret of another log");
        SignedNote note = SignedNote.parse(WITNESSED + "\n1\n" + "A".repeat(43) + "=\n\n— none AAAAAAA=\n");
        variables.put("note", "\n\n" + note.signedBy(List.of(log.sign(note))));
        variables.put("origin", SignedNote.hashOf(WITNESSED));
        String secret = Files.writeString(
                        root.resolve("secret"), Secret.SERVER_SECRET.marker().repeat(2))
                .toString();
        return new HashMap<>(Map.of(
                "auth.enabled",
                "true",
                "auth.password_rounds",
                "100000",
                "auth.audit_reads",
                "*",
                "auth.audit_file",
                root.resolve("audit.log").toString(),
                "limits.watch_heartbeat",
                "100ms",
                "database.backup_dir",
                root.resolve("backups").toString(),
                "anchors.submission_secret_file",
                secret,
                "cluster.secret_file",
                secret,
                "witness.name",
                "example.com/witness",
                "witness.logs",
                log.key().toString()));
    }

    /** Sets what the next member cannot share with the others, and returns its port for Redis. */
    private int addOwnSettings(Map<String, String> settings, int member) throws IOException {
        int port = Ports.reserve();
        settings.put("redis.port", Integer.toString(port));
        settings.put("witness.directory", root.resolve("witness" + member).toString());
        return port;
    }

    private void plant(String author, int shards) throws Exception {
        post(token(User.ADMIN), "auth/principals/$author/password {'password':'$PASSWORD'}");
        post(author, "tables {'name':'redis','policy':'versioned','erasable':true,'proved':true}");
        post(author, "tables {'name':'once','require':'text != \\'$RULE\\''}");
        post(author, "indexes {'table':'redis','name':'$INDEX','fields':'text'}");
        post(author, "indexes {'table':'once','name':'texts','fields':'text','unique':" + (shards == 1) + "}");
        post(author, "put {'table':'once','key':'known','value':'$record'}");
        // A bundle includes the entry before its transaction, here one of a table that its author may not read.
        String other = token(User.OTHER_TABLE);
        variables.put("adjacent", post(other, "tx").field("tx_id"));
        post(
                other,
                "tx/$adjacent/put {'table':'other','key':'" + keyIn("other", 0, shards, "adjacent")
                        + "','value':'{}'}");
        post(
                author,
                "put {'table':'once','key':'" + keyIn("once", 0, shards, Secret.KEY.marker())
                        + "','value':'{\\'text\\':\\'taken\\'}'}");
        post(other, "tx/$adjacent/commit");
        post(
                author,
                "put {'table':'redis','key':'known','value':'$record','on_behalf_of':'$END_USER'} @Idempotency-Key: planted");
        variables.put("committed", post(author, "tx").field("tx_id"));
        for (int shard = 0; shard < shards; shard++) {
            post(
                    author,
                    "tx/$committed/put {'table':'redis','key':'" + keyIn("redis", shard, shards, Secret.KEY.marker())
                            + "','value':'$record'}");
        }
        post(author, "tx/$committed/put {'table':'other','key':'neighbour','value':'{}'}");
        post(author, "tx/$committed/commit");
        // With shards, this batch also leaves copies of the erased values in _parts.
        List<String> erased = IntStream.range(0, shards)
                .mapToObj(shard -> keyIn("redis", shard, shards, Secret.KEY.marker() + "erased"))
                .toList();
        post(
                author,
                erased.stream()
                        .map(key -> "{'key':'" + key + "','value':'{\\'text\\':\\'$ERASED_VALUE\\'}'}")
                        .collect(Collectors.joining(",", "batch {'table':'redis','operations':[", "]}")));
        for (String key : erased) {
            assertTrue(markers.in(send(User.READER, "GET /redis/key/" + key).bytes())
                    .contains(Secret.ERASED_VALUE));
            post(author, "erase {'table':'redis','key':'" + key + "','reason':'$ERASURE_REASON','wait_ms':0}");
        }
        variables.put("erased", erased.get(shards - 1));
        post(author, "holds {'name':'active','table':'redis','prefix':'$HOLD_PREFIX','reason':'$HOLD_REASON'}");
        post(author, "holds {'name':'released','table':'redis','reason':'$HOLD_REASON'}");
        post(author, "holds/released/release {'reason':'$RELEASE_REASON'}");
        variables.put(
                "spare",
                post(author, "auth/principals {'name':'spare','password':'spare password'}")
                        .field("id"));
        variables.put(
                "spareToken", post(author, "auth/tokens {'principal':'spare'}").field("token_id"));
    }

    private static String keyIn(String table, int shard, int shards, String prefix) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> prefix + i)
                .filter(key -> ShardLayout.shardOf(TableName.of(table), key.getBytes(UTF_8), shards) == shard)
                .findFirst()
                .orElseThrow();
    }

    private Reply post(String token, String request) throws Exception {
        Reply reply = faces.send(token, fill("POST /api/v1/" + request, variables));
        assertTrue(reply.succeeded(), () -> request + ": " + reply);
        return reply;
    }

    /** Reads a ledger's files for the secrets that the server has made, and for the entries that have a secret. */
    private void survey(Path directory) throws IOException {
        try (BlockDb db = BlockDb.open(directory, Options.defaults().withReadOnly(true));
                LedgerCursor blocks = db.engine().blocksFrom(0)) {
            for (LedgerBlock block = blocks.next(); block != null; block = blocks.next()) {
                for (int i = 0; i < block.entryCount(); i++) {
                    survey(block, i);
                }
            }
        }
    }

    private void survey(LedgerBlock block, int index) throws IOException {
        String table = block.leaf(index).table().toString();
        StoredValue stored = block.value(index);
        String value = stored.isErased() ? Secret.ERASED_VALUE.marker() : new String(stored.value(), ISO_8859_1);
        if (!stored.isErased()) {
            if (table.equals("_credentials")) {
                HASH.matcher(value)
                        .results()
                        .forEach(hash -> markers.add(
                                Secret.CREDENTIAL, Base64.getDecoder().decode(hash.group(1))));
            } else if (table.equals("_parts") && !markers.in(value).isEmpty()) {
                markers.add(Secret.PART, stored.value());
            } else if (table.equals("redis")) {
                markers.add(Secret.SALT, stored.salt());
            }
        }
        Set<Secret> secrets = markers.in(value + " " + new String(block.leafBytes(index), ISO_8859_1));
        if (!secrets.isEmpty()) {
            byte[] key = block.leaf(index).key();
            String ledger = block.header().ledgerId().toString();
            // For most system tables, one ledger stands for all.
            boolean sharded = !table.startsWith("_") || table.equals("_erasures");
            entries.putIfAbsent(
                    (sharded ? ledger : "") + table + secrets,
                    Map.of(
                            "ledger", ledger,
                            "table", table,
                            "key", Base64.getEncoder().encodeToString(key),
                            "urlKey", URLEncoder.encode(Base64.getEncoder().encodeToString(key), UTF_8),
                            "grpcKey", HexFormat.of().withPrefix("\\x").formatHex(key),
                            "sequence", Long.toString(block.header().firstSequence() + index),
                            "height", Long.toString(block.header().height())));
        }
    }

    private void addPrivateKeys() throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(root.resolve("node0/keys"), "*.pem")) {
            byte[] key = Base64.getMimeDecoder()
                    .decode(Files.readString(files.iterator().next()).replaceAll("-----.*-----", ""));
            markers.add(Secret.PRIVATE_KEY, Arrays.copyOfRange(key, 16, 48)); // The seed, after the header of PKCS #8.
        }
    }

    private static String fill(String text, Map<String, String> values) {
        return VARIABLE.matcher(text)
                .replaceAll(name -> Matcher.quoteReplacement(values.getOrDefault(name.group(1), name.group())));
    }

    /** The requests that a line of {@code requests.txt} stands for. */
    List<String> expand(String line) {
        return entries.values().stream()
                .map(entry -> fill(fill(line, variables), entry))
                .distinct()
                .toList();
    }

    /** Sends a request, after making what it needs for itself. */
    Reply send(User user, String request) throws Exception {
        String name = "n" + names.incrementAndGet();
        Map<String, String> own =
                new HashMap<>(Map.of("new", name, "scratch", "s" + name, "token", String.valueOf(token(user))));
        if (request.contains("$scratch")) {
            post(token(User.ADMIN), "put {'table':'redis','key':'s" + name + "','value':'$record'}");
        }
        if (!request.contains("$tx")) {
            return faces.send(token(user), fill(request, own));
        }
        String owner = token(user == User.ANONYMOUS ? User.ADMIN : user);
        own.put("tx", post(owner, "tx").field("tx_id"));
        Reply reply = faces.send(token(user), fill(request, own));
        faces.send(owner, fill("POST /api/v1/tx/$tx/rollback", own));
        return reply;
    }

    String token(User user) {
        return tokens.get(user);
    }

    Faces faces() {
        return faces;
    }

    void stop() throws Exception {
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }
}
