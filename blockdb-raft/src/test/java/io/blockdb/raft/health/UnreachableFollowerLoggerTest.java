package io.blockdb.raft.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.blockdb.raft.group.ReplicationGroup;
import java.util.List;
import org.apache.ratis.protocol.RaftPeer;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class UnreachableFollowerLoggerTest {
    private static final RaftPeer B = ReplicationGroup.peer("b~1", "127.0.0.1:2");
    private static final RaftPeer C = ReplicationGroup.peer("c~1", "127.0.0.1:3");

    @Test
    void eachAbsenceAndReturnIsLoggedOnce() {
        Logger logger = (Logger) LoggerFactory.getLogger(UnreachableFollowerLogger.class);
        ListAppender<ILoggingEvent> said = new ListAppender<>();
        said.start();
        logger.addAppender(said);
        try {
            UnreachableFollowerLogger unreachableFollowers = new UnreachableFollowerLogger();
            unreachableFollowers.check(List.of(B, C), peer -> false);
            unreachableFollowers.check(List.of(B, C), B::equals);
            unreachableFollowers.check(List.of(B, C), B::equals);
            unreachableFollowers.check(List.of(B, C), peer -> false);
            unreachableFollowers.check(List.of(B, C), C::equals);
            unreachableFollowers.check(List.of(B), peer -> false);
        } finally {
            logger.detachAppender(said);
        }
        assertEquals(
                List.of("b does not answer at 127.0.0.1:2", "b answers again", "c does not answer at 127.0.0.1:3"),
                said.list.stream().map(ILoggingEvent::getFormattedMessage).toList());
    }
}
