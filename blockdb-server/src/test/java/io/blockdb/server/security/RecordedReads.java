package io.blockdb.server.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;

/** Collects the log of reads of the servers in this process. Their tests store the value {@code secret}. */
public final class RecordedReads extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final Logger logger = (Logger) LoggerFactory.getLogger(SecurityLog.READS_LOGGER);
    private final List<String> lines = new CopyOnWriteArrayList<>();
    private final String table;
    private volatile boolean failing;

    public RecordedReads(String table) {
        this.table = table;
        start();
        logger.setLevel(Level.INFO);
        logger.setAdditive(false);
        logger.addAppender(this);
    }

    /** Some settings, and those that switch the log on. A server in this process does not open the file. */
    public Map<String, String> settings(Map<String, String> others) {
        Map<String, String> all = new HashMap<>(others);
        all.putAll(Map.of("auth.audit_reads", table, "auth.audit_file", "audit.log"));
        return all;
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (event.getFormattedMessage().startsWith("resumed ")) {
            return; // A background thread writes it at any time.
        }
        if (failing) {
            throw new UncheckedIOException(new IOException("full"));
        }
        lines.addAll(event.getFormattedMessage().lines().toList());
    }

    /** The inherited method would catch the exception. */
    @Override
    public synchronized void doAppend(ILoggingEvent event) {
        append(event);
    }

    /** Sets whether it fails as the audit file does on a full disk. */
    public void failing(boolean fails) {
        failing = fails;
    }

    /** The keys of the lines since the last check. */
    public List<String> keys() {
        return lines.stream().map(line -> line.replaceFirst(".* key=", "")).toList();
    }

    /** The clients' addresses in the lines since the last check. */
    public Set<String> sources() {
        return lines.stream()
                .map(line -> line.replaceFirst(".*? source=(\\S+).*", "$1"))
                .collect(Collectors.toSet());
    }

    /** As {@link #checkAtLeastOnce}, and no line may repeat. */
    public void check(String what, String answer, boolean reads) {
        assertEquals(lines.stream().distinct().toList(), lines, what);
        checkAtLeastOnce(what, answer, reads);
    }

    /**
     * Checks the lines since the last call. An answer that shows the value needs one.
     *
     * @param reads whether it needs one in any case
     */
    public void checkAtLeastOnce(String what, String answer, boolean reads) {
        boolean showsValue =
                answer.replace("submission_secret_file", "").contains("secret") || answer.contains("c2VjcmV0");
        assertTrue(!lines.isEmpty() || !(reads || showsValue), "no line in the log of reads: " + what);
        String form = "read principal=\\w{16} source=127.0.0.1 request=\\S+ how=[a-z]+ table=(\\*|" + table
                + ")( (key|from|to)=\\S*)*";
        lines.forEach(line -> assertTrue(line.matches(form) && !line.contains("secret"), line));
        clear();
    }

    public void clear() {
        lines.clear();
    }

    @Override
    public void close() {
        logger.detachAppender(this);
        logger.setAdditive(true);
        logger.setLevel(null);
    }
}
