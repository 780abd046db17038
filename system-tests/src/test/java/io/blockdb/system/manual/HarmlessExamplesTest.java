package io.blockdb.system.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A reader may paste any command of the manual alone, into any directory. It must destroy nothing of theirs. */
final class HarmlessExamplesTest {
    /** Each of these deletes or replaces only what its comment says. */
    private static final Set<String> INTENDED = Set.of(
            // A token that lasts an hour, after it was read
            "export BLOCKDB_TOKEN=$(cat node1/admin.token) && rm node1/admin.token",
            // The process id of a server that the README has just started, in its own directory
            "echo $! > node$1.pid",
            // An export, which the old database can write again
            "rm move.jsonl",
            // A certificate, after its renewal
            "cp renewed/tls.* books/ && mv renewed/tls.* keep/node1/ && rmdir renewed",
            // The tutorial's copy of its invented books
            "perl -pi -e 's/12480\\.00/10480.00/g' target/forged/ledger/0000000001.seg");

    private static final Pattern DESTROYS = Pattern.compile("""
            (^|[;&|(]|\\b(sudo|xargs|do|then))\\s*
              ( (rm|shred|truncate|dd|rsync|dropdb|cryptsetup|mkfs\\S*)\\s
              | (cp|mv)\\s(?!-\\w*i) | install\\s(?!-d) | tee\\s(?!-a) | tar\\s-x(?!k) | (sed|perl)\\s-\\w*i )
            | \\b(DROP|TRUNCATE)\\s | \\s-delete\\b | \\bdown\\s(-v|--volumes)
            """, Pattern.COMMENTS);

    /** Output that replaces a secret, settings or an archive, and invented text under a name that a real file may have. */
    private static final Pattern OVERWRITES = Pattern.compile("""
            (?<!>)>\\s*\\S+\\.(key|pem|secret|token|toml|env|age)\\b
            | ^(cat|echo|printf)\\b[^|]*\\s>\\s(?!sample-|target/|\\w+\\.py\\b)
            """, Pattern.COMMENTS);

    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```(?:sh|console|bat|sql)\n(.*?)^ *```$");

    /** The files in {@code deploy} show commands as indented comments. */
    private static final Pattern COMMENT = Pattern.compile("(?m)((?:^#   .*\n)+)");

    @Test
    void noCommandDestroysAnythingByAccident() throws IOException {
        Set<String> found = new TreeSet<>();
        for (Path file : files()) {
            (file.toString().endsWith(".md") ? BLOCK : COMMENT)
                    .matcher(Files.readString(file))
                    .results()
                    .flatMap(block -> block.group(1).replace("\\\n", "").lines())
                    .map(line -> line.replaceFirst("^[$#] ", "").strip())
                    .filter(HarmlessExamplesTest::harms)
                    .forEach(found::add);
        }

        assertEquals(new TreeSet<>(INTENDED), found, "use cp -i, mv -i, tar -xk, (set -C; …) or a name like sample-…");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "rm -r data keep/admin.token",
                "cd books && mv yesterday data",
                "cp backup.key saved-backup.key",
                "(umask 077; openssl rand -hex 32 > shop.secret)",
                "echo rent > lease.pdf",
                "psql -c 'DROP TABLE invoices'"
            })
    void findsAHarmfulCommand(String command) {
        assertTrue(harms(command));
    }

    private static boolean harms(String command) {
        return DESTROYS.matcher(command).find()
                || (OVERWRITES.matcher(command).find() && !command.contains("(set -C;"));
    }

    private static List<Path> files() throws IOException {
        List<Path> files = new ArrayList<>();
        for (String folder : List.of("", "docs", "clients", "examples", "deploy")) {
            try (Stream<Path> paths = Files.walk(Path.of("..", folder), depthOf(folder))) {
                paths.filter(path -> folder.equals("deploy")
                                ? Files.isRegularFile(path)
                                : path.toString().endsWith(".md"))
                        .forEach(files::add);
            }
        }
        return files;
    }

    /** Deeper levels of the other folders have the output of builds. */
    private static int depthOf(String folder) {
        return switch (folder) {
            case "" -> 1;
            case "docs" -> Integer.MAX_VALUE;
            default -> 2;
        };
    }
}
