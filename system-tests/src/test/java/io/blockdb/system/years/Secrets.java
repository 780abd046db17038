package io.blockdb.system.years;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupEncryption;
import io.blockdb.io.Environment;
import io.blockdb.segments.SegmentFile;
import io.blockdb.testing.S3Server;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/** Each erasable value has a secret of twelve random capitals. This class finds them in the bytes of disks and buckets. */
final class Secrets {
    static final String FIELD = "secret";
    private static final int LENGTH = 12;

    /** Small letters on both sides keep a compressor from merging an end of the secret with the JSON around it. */
    private static final int PADDING = 5;

    private final Deployment database;

    /** The secrets by the id of an object's version, which never changes. */
    private final Map<String, Set<String>> ofVersion = new HashMap<>();

    Secrets(Deployment database) {
        this.database = database;
    }

    static Map<String, Object> newValue(Random random) {
        StringBuilder text = new StringBuilder();
        for (int i = -PADDING; i < LENGTH + PADDING; i++) {
            text.append((char) ((i >= 0 && i < LENGTH ? 'A' : 'a') + random.nextInt(26)));
        }
        return Map.of(FIELD, text.toString());
    }

    static String of(Map<String, Object> value) {
        return value.get(FIELD).toString().substring(PADDING, PADDING + LENGTH);
    }

    /** Names each file and each version of an object that has one of some secrets, also in former backups. */
    List<String> placesOf(Set<String> wanted) throws IOException {
        List<String> places = new ArrayList<>();
        List<Map<String, Set<String>>> stores = new ArrayList<>(stores().values());
        for (String former : database.formerBackupUrls) {
            stores.add(inBackup(former));
        }
        for (Map<String, Set<String>> store : stores) {
            store.forEach((place, found) -> found.stream()
                    .filter(wanted::contains)
                    .findAny()
                    .ifPresent(secret -> places.add(secret + " in " + place)));
        }
        return places;
    }

    /** Names each machine, and the backup, if it lacks one of some secrets. */
    List<String> storesWithout(Set<String> wanted) throws IOException {
        List<String> lacking = new ArrayList<>();
        stores().forEach((name, store) -> {
            Set<String> missing = new HashSet<>(wanted);
            store.values().forEach(missing::removeAll);
            missing.stream().findAny().ifPresent(secret -> lacking.add(name + " lacks " + secret));
        });
        return lacking;
    }

    private Map<String, Map<String, Set<String>>> stores() throws IOException {
        Map<String, Map<String, Set<String>>> stores =
                new TreeMap<>(Map.of("the backup", inBackup(database.backupUrl)));
        for (Machine machine : database.machines) {
            stores.put(machine.toString(), below(machine.data()));
        }
        return stores;
    }

    private static Map<String, Set<String>> below(Path path) throws IOException {
        Map<String, Set<String>> files = new TreeMap<>();
        try {
            if (!Files.isDirectory(path)) {
                files.put(path.toString(), in(content(path)));
            } else if (!path.endsWith("quarantine")) {
                try (DirectoryStream<Path> children = Files.newDirectoryStream(path)) {
                    for (Path child : children) {
                        files.putAll(below(child));
                    }
                }
            }
            return Collections.unmodifiableMap(files);
        } catch (NoSuchFileException deletedByTheServer) {
            return Map.of();
        }
    }

    /** A packed file hides its text, so a segment is searched as it reads. */
    private static byte[] content(Path path) throws IOException {
        if (!path.getFileName().toString().contains(".seg")) {
            return Files.readAllBytes(path);
        }
        try (SegmentFile file = SegmentFile.open(Environment.system().fileSystem(), path)) {
            byte[] bytes = new byte[Math.toIntExact(file.size())];
            file.read(0, bytes, 0, bytes.length);
            return bytes;
        }
    }

    private Map<String, Set<String>> inBackup(String url) throws IOException {
        Bucket backup = Buckets.open(url, S3Server.VARIABLES);
        BackupDecoder decoder = new BackupDecoder(BackupEncryption.read(database.backupKey));
        Map<String, Set<String>> objects = new TreeMap<>();
        backup.versions("", version -> {
            if (!version.deleteMarker() && !ofVersion.containsKey(version.id())) {
                byte[] object = backup.get(version.name(), version.id(), Math.toIntExact(version.size()));
                ofVersion.put(version.id(), object == null ? Set.of() : in(decoder.decode(version.name(), object)));
            }
            objects.put(
                    backup.url() + " " + version.name() + " " + version.id(),
                    ofVersion.getOrDefault(version.id(), Set.of()));
        });
        return objects;
    }

    private static Set<String> in(byte[] bytes) {
        Set<String> found = new HashSet<>();
        for (int end = LENGTH; end <= bytes.length; ) {
            int capitals = 0;
            while (capitals < LENGTH && bytes[end - capitals - 1] >= 'A' && bytes[end - capitals - 1] <= 'Z') {
                capitals++;
            }
            if (capitals == LENGTH) {
                found.add(new String(bytes, end - LENGTH, LENGTH, US_ASCII));
            }
            // No secret ends sooner than twelve bytes after another character.
            end += Math.max(1, LENGTH - capitals);
        }
        return found;
    }
}
