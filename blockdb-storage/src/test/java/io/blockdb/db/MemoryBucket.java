package io.blockdb.db;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Bucket.Version;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/** A bucket with versions and locks that a test can copy, damage and interrupt thousands of times. */
final class MemoryBucket implements Bucket {
    private final InstantSource clock;

    /** The newest version of a name is first. */
    private final NavigableMap<String, List<Stored>> objects = new TreeMap<>();

    /** Counts the names and versions that listings have returned. A real bucket takes a request for each thousand. */
    final AtomicLong listed = new AtomicLong();

    private long ids;
    private volatile Hook hook = (verb, name) -> {};
    private String deletable = "";
    private volatile boolean ignoresRenewals;

    /** Runs before each request. It may fail it, or send other requests first. */
    interface Hook {
        void before(String verb, String name) throws IOException;
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Stored(String id, byte[] content, Instant time, Instant lockedUntil) {}

    MemoryBucket(InstantSource clock) {
        this.clock = clock;
    }

    synchronized MemoryBucket copy() {
        MemoryBucket copy = new MemoryBucket(clock);
        objects.forEach((name, versions) -> copy.objects.put(name, new ArrayList<>(versions)));
        copy.ids = ids;
        return copy;
    }

    void hook(Hook next) {
        hook = next;
    }

    /** Answers that a lock was renewed, and leaves it as it is. */
    void ignoreRenewals(boolean ignore) {
        ignoresRenewals = ignore;
    }

    void unhook() {
        hook = (verb, name) -> {};
    }

    synchronized void allowDeletesOnlyBelow(String prefix) {
        deletable = prefix;
    }

    /** The names with any version. */
    synchronized List<String> names(String prefix) {
        return List.copyOf(below(prefix, "").keySet());
    }

    synchronized void lose(String name) {
        objects.remove(name);
    }

    /** Flips one bit. */
    synchronized void damage(String name, Random random) {
        Stored old = objects.get(name).get(0);
        byte[] content = old.content.clone();
        content[random.nextInt(content.length)] ^= (byte) (1 << random.nextInt(8));
        objects.get(name).set(0, new Stored(old.id, content, old.time, old.lockedUntil));
    }

    /** Adds a version, or a delete marker if the content is null. */
    synchronized void overwrite(String name, byte[] content, Instant lockedUntil) {
        objects.computeIfAbsent(name, unused -> new ArrayList<>(1))
                .add(0, new Stored("v" + ids++, content, clock.instant(), lockedUntil));
    }

    /** Drops every version that is not locked at a time. */
    synchronized void loseUnlocked(Instant time) {
        objects.values().forEach(versions -> versions.removeIf(version -> !isLocked(version, time)));
        objects.values().removeIf(List::isEmpty);
    }

    private static boolean isLocked(Stored version, Instant time) {
        return version.lockedUntil != null && version.lockedUntil.isAfter(time);
    }

    /** The names of which any version has some bytes. */
    List<String> having(byte[] bytes) {
        return having(bytes, KeyFile.NONE);
    }

    /** Likewise, for somebody who has the keys. Nobody can read a damaged object. */
    synchronized List<String> having(byte[] bytes, KeyFile keys) {
        String wanted = new String(bytes, ISO_8859_1);
        return objects.keySet().stream()
                .filter(name -> objects.get(name).stream()
                        .anyMatch(version -> version.content != null
                                && text(keys, name, version.content).contains(wanted)))
                .toList();
    }

    private static String text(KeyFile keys, String name, byte[] content) {
        try {
            return new String(keys.decrypt(name, content), ISO_8859_1);
        } catch (GeneralSecurityException | RuntimeException damaged) {
            return "";
        }
    }

    /** Changes the current version, as a disk does. */
    synchronized void change(String name, byte[] content) {
        Stored old = objects.get(name).get(0);
        objects.get(name).set(0, new Stored(old.id, content, old.time, old.lockedUntil));
    }

    synchronized byte[] content(String name) {
        return find(name, null).content.clone();
    }

    private Map<String, List<Stored>> below(String prefix, String after) {
        boolean first = after.compareTo(prefix) < 0;
        return objects.subMap(first ? prefix : after, first, prefix + Character.MAX_VALUE, false);
    }

    private Stored find(String name, String id) {
        return objects.getOrDefault(name, List.of()).stream()
                .filter(version -> id == null || version.id.equals(id))
                .findFirst()
                .filter(version -> version.content != null)
                .orElse(null);
    }

    @Override
    public String url() {
        return "memory";
    }

    @Override
    public boolean put(String name, byte[] content, Instant lockedUntil) throws IOException {
        hook.before("put", name);
        synchronized (this) {
            if (find(name, null) == null) {
                overwrite(name, content, lockedUntil);
            }
            return Arrays.equals(find(name, null).content, content);
        }
    }

    @Override
    public Content read(String name, String version, int limit) throws IOException {
        hook.before("get", name);
        synchronized (this) {
            Stored found = find(name, version);
            return found == null
                    ? null
                    : new Content(found.content.length > limit ? null : found.content, found.lockedUntil);
        }
    }

    @Override
    public byte[] readRange(String name, String version, long offset, int length) throws IOException {
        byte[] all = get(name, version, Integer.MAX_VALUE);
        return all == null
                ? null
                : Arrays.copyOfRange(
                        all, (int) Math.min(offset, all.length), (int) Math.min(offset + length, all.length));
    }

    @Override
    public List<String> list(String prefix, String after, int limit) throws IOException {
        hook.before("list", prefix);
        List<String> names = new ArrayList<>();
        synchronized (this) {
            for (Iterator<String> all = below(prefix, after).keySet().iterator();
                    all.hasNext() && names.size() < limit; ) {
                String name = all.next();
                if (find(name, null) != null) {
                    names.add(name);
                }
            }
        }
        listed.addAndGet(names.size());
        return names;
    }

    @Override
    public void versions(String prefix, String after, Visitor visitor) throws IOException {
        hook.before("list", prefix);
        synchronized (this) {
            for (Map.Entry<String, List<Stored>> object : below(prefix, after).entrySet()) {
                boolean latest = true;
                for (Stored version : object.getValue()) {
                    boolean marker = version.content == null;
                    listed.incrementAndGet();
                    visitor.visit(new Version(
                            object.getKey(),
                            version.id,
                            marker,
                            version.time,
                            marker ? 0 : version.content.length,
                            latest));
                    latest = false;
                }
            }
        }
    }

    @Override
    public void renewLock(String name, String version, Instant until) throws IOException {
        hook.before("lock", name);
        if (ignoresRenewals) {
            return;
        }
        synchronized (this) {
            Stored found = find(name, version);
            if (found == null) {
                throw new RefusedException(name + " does not exist", false);
            }
            objects.get(name)
                    .replaceAll(each -> each.id.equals(found.id) && !isLocked(each, until)
                            ? new Stored(each.id, each.content, each.time, until)
                            : each);
        }
    }

    @Override
    public List<Version> deleteVersions(List<Version> versions) throws IOException {
        List<Version> refused = new ArrayList<>();
        for (Version version : versions) {
            hook.before("delete", version.name());
            synchronized (this) {
                Stored found = find(version.name(), version.id());
                if (!version.name().startsWith(deletable) || (found != null && isLocked(found, clock.instant()))) {
                    refused.add(version);
                } else if (objects.containsKey(version.name())) {
                    objects.get(version.name()).removeIf(each -> each.id.equals(version.id()));
                    objects.remove(version.name(), List.of());
                }
            }
        }
        return refused;
    }

    @Override
    public void delete(String name) throws IOException {
        if (!deleteVersions(versionsOf(name)).isEmpty()) {
            throw new RefusedException(name + " is protected", true);
        }
    }

    @Override
    public synchronized String selfTest(String prefix) {
        return prefix.startsWith(deletable) ? null : "the bucket does not delete below " + prefix;
    }
}
