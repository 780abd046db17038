package io.blockdb.db.copies;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.copies.CopyList.Copy;
import io.blockdb.db.format.CheckedLines;
import io.blockdb.db.format.KnownBackups;
import io.blockdb.db.format.KnownBackups.KnownBackup;
import io.blockdb.io.FileSystem;
import io.blockdb.proof.BlockHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Stores the {@link CopyList} of all members' snapshot backups in a data directory. Keeps it consistent with the <i>own
 * list</i> ({@link KnownBackups}), which has only this directory's backups.
 *
 * <p>An operator who deletes a backup may delete its line from the own list. But the own list of a replaced or restored
 * member lacks such lines too. To distinguish the two cases, this file marks each backup that has appeared in the own
 * list. The marks are never sent to other members.
 *
 * <p>A line in the own list is durable before its mark is written, so no crash makes a backup look deleted.
 *
 * <p>Any thread may read, but only one at a time may update.
 */
public record CopyListFile(FileSystem fileSystem, Path root) {
    private static final String MARK = "here ";
    private static final Pattern LINE = Pattern.compile("(?:" + MARK + ")?" + CopyList.LINE.pattern());

    private record Line(Copy copy, boolean marked) {}

    private List<Line> read() throws IOException {
        try {
            return CheckedLines.read(
                    fileSystem,
                    root,
                    KnownBackups.ALL_NAME,
                    LINE,
                    line -> new Line(Copy.parse(line), line.group().startsWith(MARK)));
        } catch (CorruptionException e) {
            throw e.toldAs(e.reason()
                    + ". Delete that line; a server gets it again from the members or the continuous backup");
        }
    }

    /**
     * Reads the file, only to check it.
     *
     * @throws CorruptionException if a line is corrupt
     */
    public void check() throws IOException {
        List<Line> unused = read();
    }

    private static Set<String> directories(List<KnownBackup> backups) {
        return backups.stream().map(backup -> backup.directory().toString()).collect(Collectors.toSet());
    }

    /**
     * Returns the stored snapshot backups, marking as deleted those whose lines the operator has removed from
     * {@link KnownBackups}. If that whole file is missing, it counts as lost, and no backup is marked.
     */
    private List<Copy> afterDeletions(List<Line> lines, List<KnownBackup> own) throws IOException {
        boolean lost = !fileSystem.exists(root.resolve(KnownBackups.FILE_NAME));
        Set<String> listed = directories(own);
        return lines.stream()
                .map(line -> line.marked && !lost && !listed.contains(line.copy.directory())
                        ? line.copy.existing(false)
                        : line.copy)
                .toList();
    }

    /**
     * Merges {@code news} and the changes in this member's {@link KnownBackups} into the file, and returns the merged
     * list.
     */
    public CopyList update(String member, CopyList news) throws IOException {
        List<Line> before = read();
        List<KnownBackup> own = KnownBackups.read(fileSystem, root);
        List<Copy> found = new ArrayList<>(afterDeletions(before, own));
        for (KnownBackup backup : own) {
            found.add(new Copy(member, backup.directory().toString(), backup.timeMicros(), backup.height(), 0));
        }
        Set<String> listed = directories(own);
        // A renamed server still owns the snapshot backups listed under its former name.
        Set<String> names = new HashSet<>(Set.of(member));
        before.stream().filter(Line::marked).forEach(line -> names.add(line.copy.member()));

        List<Line> after = new ArrayList<>();
        List<KnownBackup> inherited = new ArrayList<>();
        for (Copy copy : new CopyList(found).merge(news).copies()) {
            if (names.contains(copy.member()) && listed.contains(copy.directory())) {
                after.add(new Line(copy.existing(true), true));
            } else if (copy.member().equals(member) && copy.exists()) {
                inherited.add(new KnownBackup(copy.path(), copy.timeMicros(), copy.height()));
                after.add(new Line(copy, true));
            } else {
                after.add(new Line(copy, false));
            }
        }
        if (!inherited.isEmpty()) {
            KnownBackups.addMissing(fileSystem, root, inherited);
        }
        if (!after.equals(before)) {
            String text = CheckedLines.text(after.stream().map(line -> (line.marked ? MARK : "") + line.copy.line()));
            CheckedLines.write(fileSystem, root, KnownBackups.ALL_NAME, text);
        }
        return new CopyList(after.stream().map(Line::copy).toList());
    }

    /** Returns the directories of the snapshot backups that may contain the given block of this directory's ledger. */
    public List<Path> having(BlockHeader block) throws IOException {
        Set<Path> found = matching(copy -> copy.height() >= block.height());
        Path shards = root.toAbsolutePath().normalize().getParent();
        Path top = shards != null && shards.endsWith("shards") ? shards.getParent() : null;
        if (top != null) {
            // A shard's own list of backups is lost when the shard moves, so also search the lists in the top-level
            // data directory. Those lists have only the heights of shard 0, so compare by time.
            found.addAll(new CopyListFile(fileSystem, top).matching(copy -> copy.timeMicros() >= block.timestamp()));
        }
        return List.copyOf(found);
    }

    private Set<Path> matching(Predicate<KnownBackup> wanted) throws IOException {
        List<Line> lines = read();
        List<KnownBackup> own = KnownBackups.read(fileSystem, root);
        List<KnownBackup> all = new ArrayList<>(own);
        for (Copy copy : afterDeletions(lines, own)) {
            if (copy.exists()) {
                all.add(new KnownBackup(copy.path(), copy.timeMicros(), copy.height()));
            }
        }
        return all.stream()
                .filter(wanted)
                .map(KnownBackup::directory)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }
}
