package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.blockdb.db.MemberFiles;
import io.blockdb.raft.signing.MemberKeys;
import io.blockdb.server.Machine.Answer;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Together;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What a server does and says if it joins with the name of a member. */
@Tag("gate")
class JoiningServerTest {
    @TempDir
    Path root;

    @Test
    void aServerWithAMembersNameReplacesItOnlyAfterARestartAndLogsItsNewKey() throws Exception {
        List<String> logged = new CopyOnWriteArrayList<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                logged.add(event.getFormattedMessage());
            }
        };
        appender.start();
        Logger logger = (Logger) LoggerFactory.getLogger(MemberKeys.class);
        try (Machines cluster = new Machines(root, 1, false);
                Machine second = new Machine("node3", root.resolve("second"), Ports.reserveForMember(), false)) {
            cluster.form();
            Machine first = cluster.members.get(2);
            Map<String, String> settings = new HashMap<>(cluster.settings);
            settings.put("cluster.node_id", first.name);
            settings.put("cluster.join", cluster.members.get(0).address());
            second.start(settings);
            await(() -> second.get("/health"), health -> health.body().contains("is a member already"));
            assertEquals("stopped", second.get("/cluster/status").field("phase"));
            assertNull(MemberFiles.ledgerId(second.directory));

            Together.close(List.of(first, second));
            logger.addAppender(appender);
            second.start(settings);
            await(() -> second.get("/health/ready"), Answer::succeeded);
            await(() -> logged.toString(), text -> text.contains("signs with the new key"));
        } finally {
            logger.detachAppender(appender);
        }
    }
}
